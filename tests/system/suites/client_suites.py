"""The client libraries whose own tests `run` knows, and which of these are expected to fail, each with the reason."""

from __future__ import annotations

from collections.abc import Mapping

from tests.system.suites.suite_brokers import Brokers
from tests.system.suites.suite_runners import GoSuite, JestSuite, LibrdkafkaSuite, PytestSuite, SaramaSuite, Suite

BROKER = "localhost:9092"

TRANSACTIONS = "lead has no transactions"
ACLS = "lead has no ACLs"
SCRAM_USERS = "lead has the SCRAM users of its file, each with one password"
NO_OFFSETS_TOPIC = "lead keeps the offsets of consumer groups in a file, not in the topic __consumer_offsets"
BROKER_0 = "it wants a broker with the id 0"
ONE_REPLICA = "a lead that is alone has one replica of a partition"

SUITES: Mapping[str, Suite] = {
    "franz-go": GoSuite(
        package="github.com/twmb/franz-go@v1.22.4",
        tests="pkg/kgo",
        environment={"KGO_SEEDS": BROKER, "KGO_TEST_RF": "1", "KGO_TEST_RECORDS": "20000", "KGO_LOG_LEVEL": "none"},
        fails_on_lead={"TestConsumeRegex": NO_OFFSETS_TOPIC},
        hangs_on_lead="^TestTxnEtl$",
    ),
    "kafka-go": GoSuite(
        package="github.com/segmentio/kafka-go@v0.4.51",
        flags=("-test.parallel=8",),  # its tests mostly wait, and Go would run one for each core
        brokers=Brokers(secured={"SASL_PLAINTEXT": 9093}, users={"adminplain": "admin-secret"}),
        fails_on_lead={
            "TestConn/test_delete_topics*": "its last request creates the deleted topics again; lead describes them at once, Kafka only next time",
            "TestClientFindCoordinator": TRANSACTIONS,
        },
        fails_everywhere={"TestReaderConsumerGroup/consumer_group_rebalance": "it reads more records than a reader's partitions have"},
        never_run="^TestUnsupportedSASLMechanism$|^TestReaderConsumerGroup$/commits_on_close|^TestReaderConsumerGroup$/verify_offset",
    ),
    "kafka-python": PytestSuite(
        package="kafka-python 3.0.12",
        arguments=("test/integration",),
        brokers=Brokers(properties={"num.partitions": "4", "group.min.session.timeout.ms": "1000"}),
        requirements=("pytest", "py", "pytest-timeout", "crc32c", "lz4", "zstandard", "python-snappy"),
        environment={"KAFKA_URI": f"kafka://{BROKER}", "KAFKA_VERSION": "4.1.0", "KAFKA_ROOT": "/"},
        environment_on_lead={"KAFKA_VERSION": "4.2.0"},  # the client tells a broker's release by ListOffsets, and lead has version 11
        fails_on_lead={
            "*.test_transactional_producer_*": TRANSACTIONS,
            "*.test_create_describe_delete_acls": ACLS,
            "*.test_elect_leaders": ONE_REPLICA,
            "*.test_alter_partition_reassignments": ONE_REPLICA,
            "*.test_list_partition_reassignments": ONE_REPLICA,
            "*.test_alter_replica_log_dirs": "it moves a replica between log dirs, a part of reassigning: lead has one log dir",
            "*.test_describe_metadata_quorum": "lead belongs to no KRaft quorum",
        },
        fails_everywhere={"*.test_create_partitions": BROKER_0},
        never_run="ssl_integration|sasl_integration",  # they start brokers of their own
    ),
    "sarama": SaramaSuite(
        package="github.com/IBM/sarama@v1.62.0",
        tags="functional",
        brokers=Brokers(ports=(29091, 29092, 29093, 29094, 29095), behind_proxies=True, auto_create=False,
                        properties={"broker.session.timeout.ms": "18000"}),  # a busy machine must not cause elections
        seconds=1800,
        environment={"TOXIPROXY_ADDR": "http://127.0.0.1:8474", "KAFKA_VERSION": "4.1.0"},
        fails_on_lead={
            "TestFunc*Transactions": TRANSACTIONS,
            "TestFuncInitProducerId3": TRANSACTIONS,
            "TestFuncAdminQuotas": "lead has no quotas for clients",
            "TestFuncAdminUpdateFeatures": "lead has no feature levels, such as metadata.version: they belong to KRaft",
        },
        hangs_on_lead="^TestFuncTxn",
        # It stops the group coordinator and expects another one. lead has only one, and our Kafka has one replica of the offsets.
        never_run="^TestFuncAdminListConsumerGroupOffsets$",
    ),
    "aiokafka": PytestSuite(
        package="aiokafka 0.14.0",
        # The tests take the broker's version from the name of the image.
        # A test that fails leaves clients open, and the warning would fail a later test.
        arguments=("-p", "aiokafka_fixtures", "--docker-image=none:2.13_4.1.0", "-Wignore::pytest.PytestUnraisableExceptionWarning", "tests"),
        brokers=Brokers(properties={"num.partitions": "2"}, secured={"SSL": 9093, "SASL_PLAINTEXT": 9094},
                        users={"admin": "admin", "test": "test", "test2": "test2"}),
        seconds=1800,
        requirements=("pytest==9.0.2", "pytest-asyncio==1.3.0", "pytest-mock", "docker", "async-timeout", "typing_extensions", "cramjam"),
        environment={"AIOKAFKA_NO_EXTENSIONS": "1"},
        fails_on_lead={
            "*.test_producer_transactional_*": TRANSACTIONS,
            "*.test_consumer_transactional_*": TRANSACTIONS,
            "*.test_consumer_several_transactions": TRANSACTIONS,
            "*.test_consumer_simple_read_only_control_record": TRANSACTIONS,
            "*.test_sender_maybe_wait_for_pid_on_failure": TRANSACTIONS,
            "*.test_exclude_internal_topics": NO_OFFSETS_TOPIC,
        },
        fails_everywhere={
            "*.test_sasl_deny_*": "it adds ACLs with a tool that needs ZooKeeper; " + ACLS,
            "*.test_sender__handler_base_do": BROKER_0,
        },
        never_run="gssapi",  # they need a Kerberos server
    ),
    "kafkajs": JestSuite(
        package="kafkajs 2.2.4",
        brokers=Brokers(ports=(9092, 9095, 9098), lead_ids=(0, 1, 2),
                        properties={"num.partitions": "2"}, secured={"SSL": 9093, "SASL_SSL": 9094},
                        users={"test": "testtest", "testscram": "testtestscram=256"}),
        seconds=1800,
        requirements=("jest@25", "jest-circus@25", "jest-extended@0.11", "execa@2", "glob@7", "jsonwebtoken@9", "mockdate@2", "semver@6", "uuid@3"),
        environment={"KAFKA_VERSION": "2.4", "NODE_ENV": "test", "KAFKAJS_NO_PARTITIONER_WARNING": "1", "KAFKAJS_DEBUG_PROTOCOL_BUFFERS": "1"},
        fails_on_lead={
            "broker/*[tT]xn*": TRANSACTIONS,
            "broker/initProducerId: *": TRANSACTIONS,
            "broker/fetch: * transactional messages *": TRANSACTIONS,
            "cluster/findGroupCoordinator: * if transactional": TRANSACTIONS,
            "consumer/consumeMessages: * committed transaction*": TRANSACTIONS,
            "consumer/consumeMessages: * aborted *": TRANSACTIONS,
            "consumer/controlBatches: *": TRANSACTIONS,
            "consumer/instrumentationEvents: * control batches": TRANSACTIONS,
            "producer/concurrentTransaction: *": TRANSACTIONS,
            "producer/index: *transaction*": TRANSACTIONS,
            "broker/*Acls: *": ACLS,
            "admin/createAcls: * checks topic access": ACLS,
            "admin/createAcls: * can produce to allowed topic *": ACLS,
            "admin/deleteAcls: * applies and deletes acl": ACLS,
            "admin/describeAcls: * creates and queries acl": ACLS,
            "* SASL SCRAM 512 connections": SCRAM_USERS,
            "* authenticate* with SASL SCRAM 512 *": SCRAM_USERS,
            "broker/connect: * true when connected and authenticated * SCRAM 512": SCRAM_USERS,
            "broker/connect: * when the session lifetime *": SCRAM_USERS + "; of three tests with this name, that with SCRAM-SHA-512 fails",
            "broker/listPartitionReassignments: *": "it fails if reassigning an empty partition is complete before its next request",
            "consumer/instrumentationEvents: * emits request timeout events": "it fails if the broker responds within 1 ms",
        },
        fails_everywhere={
            "broker/describeConfigs: * request": "it expects the exact response of Kafka 2.4",
            "broker/describeConfigs: * returns all config entries": "it expects the settings of Kafka 2.4",
            "broker/listOffsets: * v0 request": "it sends version 0 of ListOffsets, which Kafka 4 has dropped",
            "network/connection: * PLAINTEXT rejects the Promise in case of errors": "it needs a DNS server",
        },
    ),
    "librdkafka": LibrdkafkaSuite(
        package="librdkafka 2.15.0",
        brokers=Brokers(ports=(9092, 9093, 9094), properties={"num.partitions": "4", "group.min.session.timeout.ms": "1000"}),
        seconds=2400,
        environment={"TEST_KAFKA_VERSION": "4.1.0", "CI": "true"},  # with CI set, tests only warn of slow responses
        fails_on_lead={
            "0061_consumer_lag": TRANSACTIONS,
            "0103_transactions": TRANSACTIONS,
            "0129_fetch_aborted_msgs": TRANSACTIONS,
            "0137_barrier_batch_consume": TRANSACTIONS,
            "0081_admin/UserScramCredentials": SCRAM_USERS,
            "0081_admin/IncrementalAlterConfigs": "it sets consumer.session.timeout.ms of a group, for KIP-848: lead has only classic groups",
        },
        fails_everywhere=dict.fromkeys(("0081_admin/*Acls", "0109_auto_create_topics", "0115_producer_auth", "0119_consumer_auth"),
                                       ACLS + ", and our Kafka has no authorizer"),
    ),
}
