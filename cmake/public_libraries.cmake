# The installed archives. Each is one object that shows the linker nothing but its public names. An embedder may so have a Boost.Asio
# of its own, of another version or with other macros, which would else be mixed with ours.

# Sets `result` to a tool of GNU binutils. With clang, CMake chooses LLVM's tools, which lack flags that are used below.
function(slipstream_gnu_tool result chosen name)
  execute_process(COMMAND ${chosen} --version OUTPUT_VARIABLE version ERROR_QUIET)
  if(version MATCHES "^GNU (ld|objcopy)")
    set(${result} ${chosen} PARENT_SCOPE)
    return()
  endif()
  find_program(${result} NAMES ${CMAKE_LIBRARY_ARCHITECTURE}-${name} ${name})
  if(NOT ${result})
    message(WARNING "slipstream::follower and slipstream::replicas need GNU's ${name} to build. Install binutils, or set ${result}")
  endif()
endfunction()
slipstream_gnu_tool(SLIPSTREAM_LD ${CMAKE_LINKER} ld.bfd)
slipstream_gnu_tool(SLIPSTREAM_OBJCOPY ${CMAKE_OBJCOPY} objcopy)

# Sets `result` to the patterns of the symbols in the classes, namespaces and functions `slipstream::NAME`, for each name in ARGN.
function(slipstream_symbols_of result)
  set(patterns)
  foreach(name ${ARGN})
    string(LENGTH ${name} length)
    list(APPEND patterns _ZN10slipstream${length}${name}* _ZNK10slipstream${length}${name}*)
  endforeach()
  set(${result} ${patterns} PARENT_SCOPE)
endfunction()

# Adds the archive slipstream_NAME. Its symbols are weak, because two archives may have the same class.
#   SYMBOLS pattern...  what it shows, except the Engines of classes
#   OBJECTS file...     objects that go in first
#   WHOLE folder...     the folders' libraries that go in with all that they have
#   USED folder...      those of which only what is used goes in
#   ARCHIVES file...    likewise
function(slipstream_public_library name)
  cmake_parse_arguments(PARSE_ARGV 1 library "" "" "SYMBOLS;OBJECTS;WHOLE;USED;ARCHIVES")
  set(libraries ${library_WHOLE} ${library_USED})
  list(TRANSFORM libraries PREPEND slipstream_)
  list(TRANSFORM library_WHOLE REPLACE ".+" "$<TARGET_FILE:slipstream_\\0>" OUTPUT_VARIABLE whole_archives)
  list(TRANSFORM library_USED REPLACE ".+" "$<TARGET_FILE:slipstream_\\0>" OUTPUT_VARIABLE archives)
  set(object ${PROJECT_BINARY_DIR}/${name}.o)
  set(shown)
  foreach(pattern ${library_SYMBOLS})
    list(APPEND shown --keep-global-symbol=${pattern} --weaken-symbol=${pattern})
  endforeach()
  set(hidden --keep-global-symbol=!_ZN*10slipstream*6Engine*)
  add_custom_command(OUTPUT ${object}
    COMMAND ${SLIPSTREAM_LD} -r --force-group-allocation -o ${object}.all ${library_OBJECTS}
      --whole-archive ${whole_archives} --no-whole-archive --start-group ${archives} ${library_ARCHIVES} --end-group
    # objcopy leaves symbols that are unique in a process as they are, unless they are weak. It refuses an empty list, so a blank line follows.
    COMMAND sh -c "\"$0\" \"$1\" | sed -n -e 's/.* u //p' -e '$s/.*//p' > \"$1.unique\"" ${CMAKE_NM} ${object}.all
    COMMAND ${SLIPSTREAM_OBJCOPY} --weaken-symbols=${object}.all.unique ${object}.all
    COMMAND ${SLIPSTREAM_OBJCOPY} --wildcard ${shown} ${hidden} ${object}.all ${object}
    COMMAND ${CMAKE_COMMAND} -E rm ${object}.all ${object}.all.unique
    DEPENDS ${libraries} ${library_OBJECTS}
    COMMENT "Putting libslipstream_${name} together" COMMAND_EXPAND_LISTS VERBATIM)

  add_library(slipstream_${name} STATIC ${object})
  set_target_properties(slipstream_${name} PROPERTIES LINKER_LANGUAGE CXX EXPORT_NAME ${name})
  target_compile_features(slipstream_${name} INTERFACE cxx_std_20)
  target_include_directories(slipstream_${name} INTERFACE
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:include>)
  target_link_libraries(slipstream_${name} PRIVATE "$<BUILD_INTERFACE:${abseil}>" ${others} slipstream_uses::pcre2 slipstream_uses::pugixml)
  add_library(slipstream::${name} ALIAS slipstream_${name})
endfunction()

include(cmake/abseil.cmake)
set(abseil ${third_party})
set(others ${third_party})
list(FILTER abseil INCLUDE REGEX "^absl::")
list(FILTER others EXCLUDE REGEX "^absl::")
slipstream_abseil_libraries(slipstream_abseil "${abseil}")

# Follower and Replicas share one engine, so a program with both has one set of disk threads, and one table of locked log dirs.
set(engine_folders decisions description broker settings audit fetcher session throttle log)
slipstream_symbols_of(symbols Follower Replicas RecordReader Table Node controller)
slipstream_public_library(replicas SYMBOLS ${symbols} OBJECTS ${engine_objects}
  WHOLE embed embed_replicas embed_records embed_table embed_node USED ${engine_folders})
add_library(slipstream_follower INTERFACE)
target_link_libraries(slipstream_follower INTERFACE slipstream_replicas)
set_target_properties(slipstream_follower PROPERTIES EXPORT_NAME follower)
add_library(slipstream::follower ALIAS slipstream_follower)

# The producer and the state backend. Their headers use abseil, and call free functions of their folders.
slipstream_objects_by_level(client_objects session log)
set(client_parts WHOLE session log)
if(client_objects)
  set(client_parts OBJECTS ${client_objects} USED session log)
endif()
slipstream_public_library(engine ${client_parts}
  SYMBOLS _ZN10slipstream* _ZN[KRO]10slipstream* _ZNK[RO]10slipstream* _ZT[VIS]N10slipstream*)
target_include_directories(slipstream_engine INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}> $<INSTALL_INTERFACE:include/slipstream>)
target_link_libraries(slipstream_engine INTERFACE ${abseil})
set_target_properties(slipstream_engine PROPERTIES EXPORT_NAME slipstream)
add_library(slipstream::slipstream ALIAS slipstream_engine)

add_library(slipstream_state_backend INTERFACE)
target_link_libraries(slipstream_state_backend INTERFACE slipstream_engine $<BUILD_INTERFACE:$<TARGET_NAME_IF_EXISTS:slipstream_state_rocksdb>>)
set_target_properties(slipstream_state_backend PROPERTIES EXPORT_NAME state)
add_library(slipstream::state ALIAS slipstream_state_backend)

# What needs RocksDB has archives of its own, so that other programs do without. They have none of the engine's path of records.
set(public_archives slipstream_replicas slipstream_engine)
if(TARGET slipstream_state)
  slipstream_symbols_of(symbols Table)
  slipstream_public_library(table_rocksdb SYMBOLS ${symbols} WHOLE embed_rocksdb USED state log)
  target_link_libraries(slipstream_table_rocksdb PUBLIC slipstream_replicas PRIVATE slipstream_uses::rocksdb)

  slipstream_symbols_of(symbols OpenRocksDbBackend)
  slipstream_public_library(state_rocksdb SYMBOLS ${symbols} WHOLE state USED log)
  target_link_libraries(slipstream_state_rocksdb PRIVATE slipstream_uses::rocksdb)
  list(APPEND public_archives slipstream_table_rocksdb slipstream_state_rocksdb)
endif()
