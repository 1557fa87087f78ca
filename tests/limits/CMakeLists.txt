# Requests that are cheap to send and could cost a broker much, sent to `lead`; and `follow` at a leader's limit of connections.
slipstream_python_test(limits 60 LABELS all)
