# How sources become objects: which files are compiled together, at which level, and with which precompiled headers.
# scripts/README.md has an overview.

string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Quick quick_build)

find_program(CCACHE ccache)
if(CCACHE AND PROJECT_IS_TOP_LEVEL)
  set(CMAKE_CXX_COMPILER_LAUNCHER env
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864  # huge pages save about 8 % of a compiler's time
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime  # or ccache never hits with precompiled headers
    # Saves a run of the preprocessor. It also makes comments count: g++ recognizes a precompiled `#pragma once` header by its bytes.
    CCACHE_DEPEND=1)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)  # clang's precompiled headers hold absolute paths, so they cannot serve another clone
    # ccache guesses the compiler by its name. With a wrapper called c++, a header's new date would outdate everything.
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_COMPILERTYPE=gcc CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=${PROJECT_SOURCE_DIR})
  endif()
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
include(cmake/memory.cmake)
slipstream_usable_memory(memory_mib)

# The most that one compiler needs for a group of 40 files.
set(compiler_mib 2400)
if(quick_build)
  set(compiler_mib 1500)
endif()

# Ninja runs two more compilers than there are cores. Only the top project can lower that, because a host may replace the pools.
math(EXPR compilers "${cores} + 2")
if(PROJECT_IS_TOP_LEVEL)
  math(EXPR compilers "${memory_mib} / ${compiler_mib}")
  if(compilers GREATER cores)
    set(compilers ${cores})
  elseif(compilers EQUAL 0)
    set(compilers 1)
  endif()
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
  set(CMAKE_JOB_POOL_COMPILE compilers)
  set(CMAKE_JOB_POOL_LINK compilers)
endif()
math(EXPR memory_mib_per_compiler "${memory_mib} / ${compilers}")
set(ample_memory OFF)
if(memory_mib_per_compiler GREATER 3500)
  set(ample_memory ON)
endif()

# A whole folder in one group takes the least CPU time. Smaller groups need less memory, and keep more cores busy.
set(group_files 40)
if(ample_memory AND cores LESS_EQUAL 4 AND NOT SLIPSTREAM_SANITIZE)
  set(group_files 200)
endif()
set(SLIPSTREAM_GROUP_FILES ${group_files} CACHE STRING "The most source files that are compiled together")

set(CMAKE_PCH_PROLOGUE "")  # CMake would mark our headers as the system's, which hides their warnings
target_compile_options(slipstream_options INTERFACE "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")  # for ccache
if(ample_memory)  # with a larger heap g++ rarely collects garbage, which saves about 7 % of its time
  target_compile_options(slipstream_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=786432>)
endif()

# Puts .cc files together in generated files, because most of a file's time goes into headers and their templates. Neighbours in
# the tree use the same ones, so each group is a run of the sorted paths. Files of one folder therefore share an anonymous
# namespace: a name in it must be unique in its folder. Generated files name the sources relative to the root, so that a compiler
# cache serves other clones too; CMake's own unity builds would not.
function(slipstream_group_sources result name)
  set(${result} ${ARGN} PARENT_SCOPE)
  if(NOT SLIPSTREAM_UNITY)
    return()
  endif()

  set(sources ${ARGN})
  list(SORT sources)
  list(LENGTH sources count)
  math(EXPR runs "(${count} + ${SLIPSTREAM_GROUP_FILES} - 1) / ${SLIPSTREAM_GROUP_FILES}")
  set(index 0)
  set(groups "")
  set(files "")
  foreach(source ${sources})
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    math(EXPR group "${index} * ${runs} / ${count}")
    math(EXPR index "${index} + 1")
    if(source IN_LIST SLIPSTREAM_UNGROUPED)
      list(APPEND files ${PROJECT_SOURCE_DIR}/${source})
      continue()
    endif()
    list(APPEND groups ${group})
    string(APPEND content_${group} "#include \"${source}\"\n")
  endforeach()

  list(REMOVE_DUPLICATES groups)
  foreach(group ${groups})
    set(file ${PROJECT_BINARY_DIR}/grouped/${name}_${group}.cc)
    file(CONFIGURE OUTPUT ${file} CONTENT "${content_${group}}" @ONLY)
    list(APPEND files ${file})
  endforeach()
  set(${result} ${files} PARENT_SCOPE)
endfunction()

# Declares a level: its flags, and the headers that are precompiled with them. Each level needs its own, because g++ stores the
# level in a precompiled header.
function(slipstream_declare_level level)
  cmake_parse_arguments(PARSE_ARGV 1 level "" "" "FLAGS;HEADERS;LIBRARIES")
  set_property(GLOBAL PROPERTY slipstream_flags_${level} ${level_FLAGS})
  if(NOT SLIPSTREAM_UNITY OR NOT level_HEADERS)
    return()
  endif()
  set(empty ${PROJECT_BINARY_DIR}/grouped/empty.cc)
  file(CONFIGURE OUTPUT ${empty} CONTENT "")
  add_library(slipstream_headers_${level} OBJECT EXCLUDE_FROM_ALL ${empty})
  slipstream_compile_like(slipstream_headers_${level} slipstream_log)
  target_link_libraries(slipstream_headers_${level} PRIVATE ${level_LIBRARIES})
  target_compile_options(slipstream_headers_${level} PRIVATE ${level_FLAGS})
  target_precompile_headers(slipstream_headers_${level} PRIVATE ${level_HEADERS})
endfunction()

# Compiles a target with the flags and the precompiled headers of a level.
function(slipstream_use_level target level)
  if(quick_build AND level MATCHES "^O")
    set(level O0)
  endif()
  get_property(flags GLOBAL PROPERTY slipstream_flags_${level})
  target_compile_options(${target} PRIVATE ${flags})
  if(TARGET slipstream_headers_${level})
    target_precompile_headers(${target} REUSE_FROM slipstream_headers_${level})
  endif()
endfunction()

# Gives a target the include paths, macros and options of a library, without depending on it.
function(slipstream_compile_like target library)
  target_include_directories(${target} PRIVATE $<TARGET_PROPERTY:${library},INCLUDE_DIRECTORIES>)
  target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:${library},COMPILE_DEFINITIONS>)
  target_compile_options(${target} PRIVATE $<TARGET_PROPERTY:${library},COMPILE_OPTIONS>)
  target_link_libraries(${target} PRIVATE Boost::headers ${third_party} slipstream_uses::headers)  # as the system's headers
endfunction()

# Moves the sources that match `pattern`, a path below the calling folder, from the list `from` to the list `to`.
function(slipstream_move_matching from to pattern)
  set(matching "")
  foreach(source ${${from}})
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE path)
    if(path MATCHES "^${pattern}")
      list(APPEND matching ${source})
    endif()
  endforeach()
  if(NOT matching)
    message(FATAL_ERROR "No source in ${CMAKE_CURRENT_SOURCE_DIR} matches '${pattern}'. If a file has moved, correct the pattern")
  endif()

  list(REMOVE_ITEM ${from} ${matching})
  set(${from} ${${from}} PARENT_SCOPE)
  set(${to} ${${to}} ${matching} PARENT_SCOPE)
endfunction()

# Adds the static library slipstream_NAME. Its objects of each level are the target slipstream_NAME_LEVEL.
#   libraries...             what it links
#   LEVEL level              O2 for the path of records, Og for code that runs once, or O1, which is the default
#   EXCEPT level pattern...  files with another level; the first pattern that matches counts
#   PER_BATCH pattern...     the files that the quick build optimizes. They get no precompiled headers, so they should include little
function(slipstream_library name sources)
  cmake_parse_arguments(PARSE_ARGV 2 library "" "LEVEL" "EXCEPT;PER_BATCH")
  add_library(slipstream_${name} STATIC)
  target_link_libraries(slipstream_${name} PUBLIC ${library_UNPARSED_ARGUMENTS} PRIVATE $<BUILD_INTERFACE:slipstream_options>)

  set(usual_level O1)
  if(quick_build)
    set(usual_level O0)
    foreach(pattern ${library_PER_BATCH})
      slipstream_move_matching(sources sources_at_batches ${pattern})
    endforeach()
  elseif(SLIPSTREAM_LEVELS)
    if(library_LEVEL)
      set(usual_level ${library_LEVEL})
    endif()
    while(library_EXCEPT)
      list(POP_FRONT library_EXCEPT level pattern)
      slipstream_move_matching(sources sources_at_${level} ${pattern})
    endwhile()
  elseif(library_LEVEL STREQUAL O2)  # all files have the same flags, and a level only chooses the precompiled headers
    set(usual_level O2)
  endif()
  list(APPEND sources_at_${usual_level} ${sources})

  foreach(level ${levels})
    if(sources_at_${level})
      set(objects slipstream_${name}_${level})
      slipstream_group_sources(grouped ${name}_${level} ${sources_at_${level}})
      add_library(${objects} OBJECT ${grouped})
      slipstream_compile_like(${objects} slipstream_${name})
      slipstream_use_level(${objects} ${level})
      target_sources(slipstream_${name} PRIVATE $<TARGET_OBJECTS:${objects}>)
    endif()
  endforeach()
endfunction()

# Adds slipstream_NAME with all sources below the calling folder; the other arguments are those of slipstream_library.
# A subfolder with its own CMakeLists.txt is a library of its own.
function(slipstream_folder name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
  file(GLOB_RECURSE lists CONFIGURE_DEPENDS CMakeLists.txt)
  list(REMOVE_ITEM lists ${CMAKE_CURRENT_LIST_FILE})
  foreach(list ${lists})
    cmake_path(GET list PARENT_PATH subfolder)
    file(GLOB_RECURSE subfolder_sources ${subfolder}/*.cc)
    list(REMOVE_ITEM sources ${subfolder_sources})
  endforeach()
  slipstream_library(${name} "${sources}" ${ARGN})
endfunction()

# Sets `result` to the objects of the libraries ARGN, the most optimized first. The linker keeps the first copy of an inline function
# or a template. In the usual order that is the caller's copy, and the path of records would run the code of a lower level.
# Without SLIPSTREAM_LEVELS the order does not matter, and the result is empty.
function(slipstream_objects_by_level result)
  set(objects "")
  foreach(level ${levels})
    foreach(name ${ARGN})
      if(SLIPSTREAM_LEVELS AND TARGET slipstream_${name}_${level})
        list(APPEND objects $<TARGET_OBJECTS:slipstream_${name}_${level}>)
      endif()
    endforeach()
  endforeach()
  set(${result} ${objects} PARENT_SCOPE)
endfunction()

# Takes each target below a directory out of the default build. The directory's own property would also drop its install rules.
function(slipstream_exclude_from_all directory)
  get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  set_property(TARGET ${targets} PROPERTY EXCLUDE_FROM_ALL ON)
  get_property(subdirectories DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(subdirectory ${subdirectories})
    slipstream_exclude_from_all(${subdirectory})
  endforeach()
endfunction()

if(quick_build)
  set(levels batches O0)
  slipstream_declare_level(batches FLAGS -O2)
  slipstream_declare_level(O0 HEADERS <cmake/precompiled_engine.h>)
else()
  set(levels O2 O1 Og)
  set(has_levels $<BOOL:${SLIPSTREAM_LEVELS}>)
  slipstream_declare_level(Og FLAGS $<${has_levels}:-Og> HEADERS <cmake/precompiled_engine.h>)
  slipstream_declare_level(O1 FLAGS $<${has_levels}:-O1> HEADERS <cmake/precompiled_engine.h>)
  slipstream_declare_level(O2 FLAGS $<${has_levels}:-O2> HEADERS <cmake/precompiled_base.h>)
endif()
