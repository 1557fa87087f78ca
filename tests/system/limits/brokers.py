"""The brokers that get the costly requests, in tests and in `scripts/compare limits`."""

import resource

from tests.support.costly_requests import PASSWORD, USER
from tests.support.program_runs import ProgramTestCase
from tests.system.kafka import kafka_cluster
from tests.system.kafka.harness import write_config
from tests.system.kafka.joins import MANY_SNAPSHOTS, OURS, JoinTestCase


class LeadLimitsTestCase(ProgramTestCase):
    topic = "orders"

    @classmethod
    def set_up_class(cls):
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        users = cls.work / "users.properties"
        users.write_text("sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512\n"
                         "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
                         f'user_{USER}="{PASSWORD}";\n')
        cls.open = cls.lead("open", "--generate", f"{cls.topic}:1:1KB")
        cls.with_login = cls.lead("with-login", "--config", users, listen="SASL_PLAINTEXT://127.0.0.1:0")

    def broker(self, logs_in):
        return self.with_login if logs_in else self.open

    def address(self, logs_in):
        return self.broker(logs_in).address


class JoinLimitsTestCase(JoinTestCase):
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
