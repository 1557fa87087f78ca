# Requests that are cheap to send and could cost a broker much, sent to `lead`; and `follow` at a leader's limit of connections.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME limits COMMAND ${Python3_EXECUTABLE} -B -m unittest -v WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(limits PROPERTIES TIMEOUT 300 RUN_SERIAL ON
  ENVIRONMENT "SLIPSTREAM=$<TARGET_FILE:slipstream>;SLIPSTREAM_TEST_SECONDS=260")
