slipstream_folder(fetcher slipstream_session slipstream_throttle PkgConfig::PCRE2 LEVEL O2)
