cmake_minimum_required(VERSION 3.25)
project(examples LANGUAGES CXX)

find_package(slipstream REQUIRED COMPONENTS follower replicas)
add_executable(follow_topic follow_topic.cc)
target_link_libraries(follow_topic PRIVATE slipstream::follower)
add_executable(three_brokers three_brokers.cc)
target_link_libraries(three_brokers PRIVATE slipstream::replicas)
