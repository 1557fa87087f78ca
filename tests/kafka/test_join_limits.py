"""One client costs the others nothing: what `join` does with requests that are cheap to send and could be dear to answer."""

import kafka_cluster  # first, for the path of the others
from costly_requests import PASSWORD, USER
from harness import write_config
from limits_checks import LimitsChecks
from test_join import MANY_SNAPSHOTS, OURS, JoinTestCase


class JoinLimitsTest(LimitsChecks, JoinTestCase):
    brokers = 1
    properties = (MANY_SNAPSHOTS,)
    topic = "orders"

    @classmethod
    def set_up_topics(cls):
        kafka_cluster.kafka_script("configs", "--bootstrap-server", cls.cluster.bootstrap, "--alter", "--entity-type", "users", "--entity-name", USER,
                     "--add-config", f"SCRAM-SHA-512=[password={PASSWORD}]")
        cls.port = kafka_cluster.free_port_range(2)
        settings = {"listeners": f"PLAINTEXT://127.0.0.1:{cls.port},USERS://127.0.0.1:{cls.port + 1}",
                    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT",
                    "listener.name.users.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
                    "listener.name.users.plain.sasl.jaas.config":
                        f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER}="{PASSWORD}";'}
        config = write_config(cls.work, "ours", f"127.0.0.1:{cls.cluster.port}", OURS, **settings)
        cls.member = cls.start("join", "--config", config, "--mode", "member")
        cls.member.wait_for_output("joined cluster")
        cls.driver.create_topic(cls.topic, [[OURS, 1]])

    def broker(self, logs_in):  # noqa: ARG002  # one process has both listeners
        return self.member

    def address(self, logs_in):
        return f"127.0.0.1:{self.port + int(logs_in)}"
