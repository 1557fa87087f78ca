# Requests that are cheap to send and could cost a broker much, sent to `lead`.
slipstream_python_test(limits 40 LABELS all)
