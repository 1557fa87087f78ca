# The code behind the public headers. cmake/public_libraries.cmake and cmake/c_library.cmake make the installed libraries of it.
slipstream_folder(embed slipstream_settings slipstream_audit slipstream_description)
add_subdirectory(replicas)
add_subdirectory(records)
add_subdirectory(table)
add_subdirectory(node)
add_subdirectory(c)

foreach(library slipstream_embed slipstream_embed_replicas slipstream_embed_records)
  target_include_directories(${library} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>)
endforeach()
