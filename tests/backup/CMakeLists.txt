# The stores against a real S3 server. It needs Java and Maven, as the tests with Kafka do, and so has their label.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME backup_s3 COMMAND ${Python3_EXECUTABLE} -B -m unittest -v test_stores WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(backup_s3 PROPERTIES LABELS kafka TIMEOUT 600 ENVIRONMENT "SLIPSTREAM_BACKUP_TESTS=$<TARGET_FILE:backup_tests>")

add_test(NAME backup_commands COMMAND ${Python3_EXECUTABLE} -B -m unittest -v test_commands WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(backup_commands PROPERTIES TIMEOUT 300 ENVIRONMENT "SLIPSTREAM=$<TARGET_FILE:slipstream>")
