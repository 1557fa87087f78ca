slipstream_folder(throttle slipstream_log LEVEL O2)
