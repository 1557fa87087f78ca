slipstream_folder(broker slipstream_fetcher LEVEL O2)
add_subdirectory(description)
