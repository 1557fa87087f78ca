slipstream_folder(mirror slipstream_audit slipstream_settings_time EXCEPT Og settings/)
