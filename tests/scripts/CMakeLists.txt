# The project's own scripts, and its manual.
slipstream_python_test(scripts 10)
