# The C headers, the Rust crate and the Go package, with the library of this build.
slipstream_python_test(rust_declarations 1 MODULES test_declarations)
slipstream_python_test(c_interface 5 MODULES test_c_interface LABELS all)
slipstream_python_test(bindings 70 MODULES test_bindings LABELS bindings all)
slipstream_keep_apart(bindings)
