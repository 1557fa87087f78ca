# `produce` and `consume` with an embedded leader.
slipstream_python_test(produce 8)
