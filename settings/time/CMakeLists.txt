# Only the program links this, so the public libraries need no time zones.
slipstream_folder(settings_time slipstream_settings absl::time LEVEL Og)
