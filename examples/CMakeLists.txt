cmake_minimum_required(VERSION 4.4)
project(examples LANGUAGES CXX)

find_package(slipstream REQUIRED COMPONENTS follower replicas OPTIONAL_COMPONENTS table_rocksdb)
add_executable(follow_topic follow_topic.cc)
target_link_libraries(follow_topic PRIVATE slipstream::follower)
add_executable(three_brokers three_brokers.cc)
target_link_libraries(three_brokers PRIVATE slipstream::replicas)

add_executable(key_value key-value/broker.cc key-value/commands.cc key-value/connection.cc key-value/controller.cc
  key-value/main.cc key-value/piece_store.cc key-value/values.cc)
target_link_libraries(key_value PRIVATE slipstream::replicas)
if(slipstream_table_rocksdb_FOUND)
  target_link_libraries(key_value PRIVATE slipstream::table_rocksdb)
  target_compile_definitions(key_value PRIVATE WITH_ROCKSDB)
endif()
