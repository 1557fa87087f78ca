# Members and their tables in processes of their own.
add_executable(member_node member_node.cc)
target_link_libraries(member_node PRIVATE slipstream_embed_table slipstream_options)
target_compile_options(member_node PRIVATE ${unoptimized})
if(table_on_disk)
  target_link_libraries(member_node PRIVATE ${table_on_disk})
  target_compile_definitions(member_node PRIVATE WITH_ROCKSDB)
endif()

slipstream_add_test(members 150 NEEDS member_node
  COMMAND ${Python3_EXECUTABLE} -B -m unittest -v tests.embed.members.test_transfers tests.embed.members.test_unfit_tables
    tests.embed.members.test_growth tests.embed.members.test_crashes
  LABELS all bindings TIMEOUT 720 ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:member_node> SLIPSTREAM_TEST_SECONDS=680)
