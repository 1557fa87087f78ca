# The decisions behind <slipstream/controller.h>, without the cluster of `lead`.
slipstream_folder(elections slipstream_session)
