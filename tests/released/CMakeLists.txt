# What earlier releases offered and stored still works.
slipstream_python_test(released 45)
