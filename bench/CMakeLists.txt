# Micro benchmarks, one program per folder, run by scripts/bench.

# `cost` is about the seconds of its run as a test. Further arguments are sources; allocations.cc counts what the program allocates.
function(slipstream_benchmarks folder cost library)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*_bench.cc)
  if(NOT TARGET slipstream_state)
    list(FILTER sources EXCLUDE REGEX "state_backend_bench|table_bench")
  endif()
  if(NOT sources)
    return()
  endif()
  slipstream_group_sources(grouped ${folder}_bench ${sources})
  add_executable(${folder}_bench ${grouped} ${ARGN})
  slipstream_use_level(${folder}_bench O2)
  target_link_libraries(${folder}_bench PRIVATE ${library} slipstream_options benchmark::benchmark_main)
  # Every benchmark runs as a test, so that none of them rots. Sizes and arguments that would take long are left out.
  set(labels all quick)
  if(cost GREATER_EQUAL 20)
    set(labels long)
  endif()
  slipstream_add_test(${folder}_bench_smoke ${cost} FOLDER bench LABELS ${labels} TIMEOUT 1500 NEEDS ${folder}_bench
    COMMAND ${folder}_bench --benchmark_min_time=0.001 "--benchmark_filter=-partitions:100*000(/|$)|SessionFetch/partitions:1000$|IsrChange/partitions:1000/|MiB:4096|keys:(200000|[15]000000)|logs:8|NewTopic/logs:1000|trouble:[023]/")
  set_tests_properties(${folder}_bench_smoke PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
endfunction()

slipstream_benchmarks(log 20 "slipstream_log;$<TARGET_NAME_IF_EXISTS:slipstream_state>")
slipstream_benchmarks(throttle 1 slipstream_throttle allocations.cc)
slipstream_benchmarks(session 1 slipstream_session allocations.cc)
slipstream_benchmarks(fetcher 70 slipstream_broker allocations.cc)
slipstream_benchmarks(broker 1 slipstream_broker)
slipstream_benchmarks(controller 3 slipstream_controller)
slipstream_benchmarks(embed 20 "slipstream_embed_table;$<TARGET_NAME_IF_EXISTS:slipstream_embed_rocksdb>;slipstream_c")

# The producer of scripts/compare acks.
add_executable(ack_delays EXCLUDE_FROM_ALL compare/ack_delays.cc)
target_link_libraries(ack_delays PRIVATE slipstream_session slipstream_options)

# The limit that scripts/compare follow shows beside the followers.
add_executable(bare_copy EXCLUDE_FROM_ALL compare/bare_copy.cc)
target_link_libraries(bare_copy PRIVATE slipstream_session slipstream_options)

# The baseline broker of scripts/compare replication.
add_executable(bare_broker EXCLUDE_FROM_ALL compare/bare_broker.cc)
target_compile_options(bare_broker PRIVATE -O2)
target_link_libraries(bare_broker PRIVATE slipstream_session slipstream_options)
slipstream_add_test(floor_smoke 15 FOLDER bench LABELS all bindings TIMEOUT 900 NEEDS bare_broker
  ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:slipstream>
  COMMAND ${PROJECT_SOURCE_DIR}/scripts/compare replication --only floor --who bare --who lead --shape half --busy-rate 40
          --scale 0.01 --rounds 1)

# The library's side of scripts/compare appends. It links the archive that is installed.
add_executable(append_replica EXCLUDE_FROM_ALL compare/appends/append_replica.cc)
target_compile_options(append_replica PRIVATE -O2)
target_link_libraries(append_replica PRIVATE slipstream_replicas slipstream_options)
slipstream_add_test(appends_smoke 40 FOLDER bench LABELS long bindings TIMEOUT 900 NEEDS append_replica slipstream_c
  ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:slipstream>
  COMMAND ${PROJECT_SOURCE_DIR}/scripts/compare appends --languages --only durable-64 --scale 0.01 --rounds 1)

# The library without Go, for scripts/compare replication. Of the engine it links only Kafka's messages itself.
add_executable(c_broker EXCLUDE_FROM_ALL compare/c_broker.cc)
target_compile_options(c_broker PRIVATE -O2)
target_link_libraries(c_broker PRIVATE slipstream_c slipstream_session slipstream_options)
slipstream_add_test(c_broker_smoke 10 FOLDER bench LABELS all bindings TIMEOUT 900 NEEDS c_broker
  ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:slipstream>
  COMMAND ${PROJECT_SOURCE_DIR}/scripts/compare replication --only c-broker --scale 0.01 --rounds 1)

# The generated backups of scripts/compare restore.
add_executable(long_backup EXCLUDE_FROM_ALL compare/long_backup.cc)
target_link_libraries(long_backup PRIVATE slipstream_backup slipstream_options)
