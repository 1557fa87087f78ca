# Compiles the C++ examples of the README and of the pages on embedding, as they stand there, against an installed Slipstream.
cmake_minimum_required(VERSION 4.4)
project(manual LANGUAGES CXX)

find_package(slipstream REQUIRED)

set(root ${PROJECT_SOURCE_DIR}/../../..)
execute_process(COMMAND awk -f ${PROJECT_SOURCE_DIR}/extract.awk ${root}/README.md ${root}/docs/develop/node.md ${root}/docs/develop/embedding.md
  ${root}/docs/develop/kafka-broker.md ${root}/docs/develop/import.md ${root}/docs/develop/own-controller.md ${root}/docs/develop/state.md
  WORKING_DIRECTORY ${PROJECT_BINARY_DIR} COMMAND_ERROR_IS_FATAL ANY)

# A new example fails here until a source includes it.
file(GLOB sources *.cc)
execute_process(COMMAND cat ${sources} OUTPUT_VARIABLE code COMMAND_ERROR_IS_FATAL ANY)
file(GLOB examples RELATIVE ${PROJECT_BINARY_DIR} ${PROJECT_BINARY_DIR}/*.inc)
foreach(example IN LISTS examples)
  if(NOT "${code}" MATCHES "#include \"${example}\"")
    message(FATAL_ERROR "no source in tests/embed/manual includes the example ${example}")
  endif()
endforeach()

include_directories(${PROJECT_BINARY_DIR})
add_compile_options(-Werror=unused-result)  # an example must not drop a status

add_library(public_examples OBJECT public_examples.cc)
target_link_libraries(public_examples PRIVATE slipstream::follower slipstream::replicas)
foreach(program replicated_log keep_state first_node count_words)  # tests/embed/run runs all but the last
  add_executable(${program} ${program}.cc)
  target_link_libraries(${program} PRIVATE slipstream::replicas)
  add_dependencies(public_examples ${program})
endforeach()
add_library(engine_examples OBJECT engine_examples.cc)
target_link_libraries(engine_examples PRIVATE slipstream::slipstream slipstream::state slipstream::replicas)
