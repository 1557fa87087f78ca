# Schemas between two registries, beside embedded leaders. The script `install` fetches the registries and their clients.
slipstream_python_test(schemas 30 MODULES test_copy test_checks test_clients LABELS all)
