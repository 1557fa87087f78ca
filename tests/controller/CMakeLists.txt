# Clusters of `lead` processes that lose disks, brokers and the controller's state.
slipstream_python_test(controller_clusters 30 LABELS all)
