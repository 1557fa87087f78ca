# Objects instead of an archive, because libslipstream.so must contain all of them.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
slipstream_group_sources(grouped embed_c ${sources})
add_library(slipstream_embed_c OBJECT ${grouped})
target_link_libraries(slipstream_embed_c PRIVATE slipstream_embed slipstream_options)
slipstream_use_level(slipstream_embed_c O2)
if(TARGET slipstream_state)
  target_compile_definitions(slipstream_embed_c PRIVATE SLIPSTREAM_WITH_ROCKSDB)
endif()
