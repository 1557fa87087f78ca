"""The benchmarks in Python, which scripts/compare starts."""
