slipstream_folder(fetcher slipstream_session slipstream_throttle PkgConfig::PCRE2 LEVEL O2 PER_BATCH lane/batch_run)
