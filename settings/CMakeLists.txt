slipstream_folder(settings slipstream_fetcher LEVEL Og
  EXCEPT O2 printable)  # `dump` passes each line through it
add_subdirectory(time)
