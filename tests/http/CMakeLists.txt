# --http and other subcommands with embedded leaders, and the page in Chromium.
slipstream_python_test(http 120 LABELS all)
