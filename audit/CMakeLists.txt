# The public libraries contain it, so it uses no fmt.
slipstream_folder(audit slipstream_fetcher)
