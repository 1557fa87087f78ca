# The cases of each C++ test program that only scripts/test --all runs, as GoogleTest's patterns.
