slipstream_folder(broker slipstream_fetcher LEVEL O2 PER_BATCH generated_run)
add_subdirectory(description)
