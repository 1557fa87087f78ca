# Nodes in processes of their own, with etcd.
add_executable(node_process node_process.cc)
target_link_libraries(node_process PRIVATE slipstream_embed_node slipstream_options)
target_compile_options(node_process PRIVATE ${unoptimized})

# They wait for other processes more than they compute, so the quick build will do.
foreach(module service faults ledger)
  slipstream_add_test(node_${module} 100 NEEDS node_process slipstream_c
    COMMAND ${Python3_EXECUTABLE} -B -m unittest -v tests.embed.node.test_${module}
    LABELS all quick bindings TIMEOUT 900 ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:node_process> SLIPSTREAM_TEST_SECONDS=860
    SLIPSTREAM_BUILD=${PROJECT_BINARY_DIR})
endforeach()

