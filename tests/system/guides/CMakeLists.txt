# The README and the guides, as a user follows them: see README.md.
slipstream_python_test(guides 20 LABELS all)
