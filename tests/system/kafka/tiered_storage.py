"""The settings of a Kafka broker whose remote store is a directory."""


def tiered_storage(directory, brokers):
    """Properties of a cluster that moves old segments to this directory within seconds."""
    return ("remote.log.storage.system.enable=true",
            "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
            f"rsm.config.dir={directory}",
            "remote.log.metadata.manager.listener.name=PLAINTEXT",
            f"rlmm.config.remote.log.metadata.topic.replication.factor={brokers}",
            "rlmm.config.remote.log.metadata.topic.num.partitions=1",
            "remote.log.manager.task.interval.ms=500",
            "log.initial.task.delay.ms=500",
            "log.retention.check.interval.ms=500")
