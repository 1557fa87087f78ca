# The libraries of the program. Ninja compiles them in this order, and the largest should start first.
foreach(folder cli mirror backup restore link verify kraft common)
  add_subdirectory(${folder})
endforeach()

# Released names.
add_library(slipstream_jobs ALIAS slipstream_verify)
add_library(slipstream_command_settings ALIAS slipstream_link)
