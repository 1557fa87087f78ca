slipstream_folder(embed_node slipstream_embed_table EXCEPT O2 calls/appender)
