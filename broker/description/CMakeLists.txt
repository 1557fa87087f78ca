# Followers and backups describe their source. Replicas does not link this.
slipstream_folder(description slipstream_broker)
