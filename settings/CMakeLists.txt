slipstream_folder(settings slipstream_fetcher LEVEL Og)
add_subdirectory(time)
