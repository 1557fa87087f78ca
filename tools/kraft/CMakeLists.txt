slipstream_folder(kraft slipstream_broker slipstream_settings EXCEPT Og settings/)
