# One test program per folder under test; a test file mirrors the header it tests.
find_package(GTest REQUIRED)
include(GoogleTest)

# Half of a test file's time goes into optimising code that runs once.
add_compile_options($<$<CONFIG:Release>:-O1>)

# A test that hangs should fail and say so. The slowest, log, takes two minutes in a debug build on two idle cores, and eight
# times as long under a sanitizer.
set(unit_test_seconds 900)
if(SLIPSTREAM_SANITIZE)
  set(unit_test_seconds 3600)
endif()

file(GLOB support CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/support/*.cc)
# The only file that knows where the sources are: a compiler cache so serves other clones too.
set(test_data ${CMAKE_CURRENT_SOURCE_DIR}/support/test_data.cc)
list(REMOVE_ITEM support ${test_data})
set_source_files_properties(${test_data} PROPERTIES
  COMPILE_DEFINITIONS SLIPSTREAM_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}" SKIP_PRECOMPILE_HEADERS ON)
slipstream_group_sources(grouped support ${support})
add_library(slipstream_test_support STATIC ${grouped} ${test_data})
target_link_libraries(slipstream_test_support PUBLIC slipstream_fetcher slipstream_options GTest::gmock)
if(SLIPSTREAM_PRECOMPILE)
  target_precompile_headers(slipstream_test_support PRIVATE ${precompiled} <gmock/gmock.h> <gtest/gtest.h>)
endif()

function(slipstream_tests folder library)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*_test.cc)
  if(NOT sources)
    return()
  endif()
  slipstream_group_sources(grouped ${folder}_tests ${sources})
  add_executable(${folder}_tests ${grouped})
  target_link_libraries(${folder}_tests PRIVATE ${library} slipstream_test_support slipstream_options GTest::gmock GTest::gtest_main)
  slipstream_precompiled(${folder}_tests slipstream_test_support)
  add_test(NAME ${folder} COMMAND ${folder}_tests)
  set_tests_properties(${folder} PROPERTIES TIMEOUT ${unit_test_seconds})
endfunction()

# Consumer groups once more, with the address sanitizer: their requests wait for each other, and keep references meanwhile.
# Only what uses the groups is compiled for it, in one file. Since 2023 abseil's hash tables have another layout with the sanitizer, and
# the system's library is built without.
if(NOT SLIPSTREAM_SANITIZE AND absl_VERSION VERSION_LESS 20230125)
  file(GLOB groups CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/broker/groups/*.cc ${PROJECT_SOURCE_DIR}/log/state/heap_*.cc
    ${PROJECT_SOURCE_DIR}/log/state/state_*.cc
    ${CMAKE_CURRENT_SOURCE_DIR}/broker/groups/*_test.cc)
  slipstream_group_sources(grouped groups_sanitized_tests ${groups} ${PROJECT_SOURCE_DIR}/broker/partition/delayed_operation.cc
    ${PROJECT_SOURCE_DIR}/broker/partition/timing_wheel.cc ${CMAKE_CURRENT_SOURCE_DIR}/support/run.cc)
  add_executable(groups_sanitized_tests ${grouped} ${test_data})
  target_compile_options(groups_sanitized_tests PRIVATE -fsanitize=address -fno-omit-frame-pointer -U_FORTIFY_SOURCE)
  # Abseil's trees have another layout with the sanitizer too. So the state backend is compiled once more, and used instead of the library's.
  target_link_options(groups_sanitized_tests PRIVATE -fsanitize=address -Wl,--allow-multiple-definition)
  target_link_libraries(groups_sanitized_tests PRIVATE slipstream_session slipstream_options GTest::gmock GTest::gtest_main)
  add_test(NAME groups_sanitized COMMAND groups_sanitized_tests)
  set_tests_properties(groups_sanitized PROPERTIES TIMEOUT ${unit_test_seconds} ENVIRONMENT ASAN_OPTIONS=detect_leaks=0)
endif()

slipstream_tests(log slipstream_state)
slipstream_tests(throttle slipstream_throttle)
slipstream_tests(session slipstream_broker)  # these two have a broker of ours to talk to
slipstream_tests(fetcher slipstream_broker)
slipstream_tests(broker slipstream_broker)
slipstream_tests(controller slipstream_controller)
slipstream_tests(settings slipstream_settings)
slipstream_tests(library "slipstream_embed_replicas;slipstream_embed_records")
slipstream_tests(kraft slipstream_kraft)
slipstream_tests(mirror slipstream_mirror)
slipstream_tests(link slipstream_link)
slipstream_tests(backup slipstream_backup)
slipstream_tests(tool slipstream_tool)
add_subdirectory(sim)
add_subdirectory(fuzz)
add_subdirectory(kafka)
add_subdirectory(backup)
add_subdirectory(disk)
add_subdirectory(http)
add_subdirectory(limits)
add_subdirectory(mirror)
add_subdirectory(packaging)
add_subdirectory(suites)

add_test(NAME embed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/run ${PROJECT_BINARY_DIR})
set_tests_properties(embed PROPERTIES TIMEOUT 900)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME released COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/released/test_released.py $<TARGET_FILE:slipstream>)
add_test(NAME released_log_dirs COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/released/test_log_dirs.py $<TARGET_FILE:slipstream>)
set_tests_properties(released released_log_dirs PROPERTIES TIMEOUT 300)

add_test(NAME scripts COMMAND ${Python3_EXECUTABLE} -B -m unittest discover --start-directory ${CMAKE_CURRENT_SOURCE_DIR}/scripts)
set_tests_properties(scripts PROPERTIES TIMEOUT 300)
