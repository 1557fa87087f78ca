# What the defaults promise, in `lead` and in each language. The test builds its nodes itself, with the libraries of this build.
slipstream_python_test(promises 120 LABELS bindings disk all)
set_tests_properties(promises PROPERTIES RESOURCE_LOCK "cores;disk")  # it runs compilers, and uses loop devices
