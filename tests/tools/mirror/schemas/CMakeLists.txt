# Schemas between two registries, beside embedded leaders. The script `install` fetches the registries and their clients.
slipstream_python_test(schemas 60 MODULES test_copy test_checks test_settings test_listing test_clients LABELS long)
