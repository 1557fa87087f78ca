cmake_minimum_required(VERSION 4.4)
project(copy_topic LANGUAGES C)

find_package(slipstream REQUIRED COMPONENTS c)
add_executable(copy_topic copy_topic.c)
target_link_libraries(copy_topic PRIVATE slipstream::c)
