# Embedded leaders behind proxies that behave like hosted clusters.
slipstream_python_test(hosted_clusters 20 MODULES test_services test_token_servers LABELS all)
slipstream_python_table(hosted_table 75 MODULES test_table test_traits)
slipstream_python_table(hosted_admin 30 MODULES test_admin)
