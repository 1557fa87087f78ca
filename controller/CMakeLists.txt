slipstream_folder(controller slipstream_broker slipstream_elections absl::time)
add_subdirectory(elections)
