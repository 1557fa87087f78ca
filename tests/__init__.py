"""The tests in Python, and the helpers that they share with the benchmarks. See README.md."""
