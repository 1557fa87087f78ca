# Replication throttles of `lead`, alone and in a cluster.
slipstream_python_test(lead_throttles 15 MODULES test_throttles LABELS all)
# What `lead` refuses unless the user asks for it by name.
slipstream_python_test(lead_defaults 10 MODULES test_factors test_listeners LABELS all)
