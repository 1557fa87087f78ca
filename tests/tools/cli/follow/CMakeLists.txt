# `follow` with embedded leaders. tests/system/situations has what it does when its source is in trouble.
slipstream_python_table(follow 60)
