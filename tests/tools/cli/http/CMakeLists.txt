# --http, progress and log lines with embedded leaders, and the page in Chromium.
slipstream_python_test(http 90 LABELS all)
