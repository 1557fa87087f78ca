"""The client libraries whose own tests `run` knows, and which of these are expected to fail, each with the reason."""

from __future__ import annotations

from collections.abc import Mapping

from suite_brokers import Brokers
from suite_runners import GoSuite, JestSuite, LibrdkafkaSuite, PytestSuite, SaramaSuite, Suite

BROKER = "localhost:9092"

TRANSACTIONS = "lead has no transactions"
ONE_REPLICA = "a lead that is alone has one replica of a partition"

SUITES: Mapping[str, Suite] = {
    "franz-go": GoSuite(
        package="github.com/twmb/franz-go@v1.22.4",
        tests="pkg/kgo",
        environment={"KGO_SEEDS": BROKER, "KGO_TEST_RF": "1", "KGO_TEST_RECORDS": "20000", "KGO_LOG_LEVEL": "none"},
        fails_on_lead={"TestConsumeRegex": "lead keeps the offsets of consumer groups in a file, not in the topic __consumer_offsets"},
        hangs_on_lead="^TestTxnEtl$",
    ),
    "kafka-go": GoSuite(
        package="github.com/segmentio/kafka-go@v0.4.51",
        fails_on_lead={
            "TestConn/test_delete_topics*": "lead describes a topic in the response to the request that creates it, Kafka in the next one",
            "TestConn/test_join_group_with_an_invalid_*Timeout": "lead accepts every session timeout",
            "TestClientFindCoordinator": TRANSACTIONS,
        },
        fails_everywhere={"TestReaderConsumerGroup/consumer_group_rebalance": "it reads more records than a reader's partitions have"},
        never_run="^TestUnsupportedSASLMechanism$|^TestReaderConsumerGroup$/commits_on_close|^TestReaderConsumerGroup$/verify_offset",
    ),
    "kafka-python": PytestSuite(
        package="kafka-python 3.0.12",
        arguments=("test/integration",),
        brokers=Brokers(properties={"num.partitions": "4"}),
        requirements=("pytest", "py", "pytest-timeout", "crc32c", "lz4", "zstandard", "python-snappy"),
        environment={"KAFKA_URI": f"kafka://{BROKER}", "KAFKA_VERSION": "4.1.0", "KAFKA_ROOT": "/"},
        fails_on_lead={
            "*.test_transactional_producer_*": TRANSACTIONS,
            "*.test_create_describe_delete_acls": "lead has no ACLs",
            "*.test_describe_configs_broker_*": "lead does not show all settings of a broker",
            "*.test_describe_configs_mixed_*": "lead does not show all settings of a broker",
            "*.test_elect_leaders": ONE_REPLICA,
            "*.test_alter_partition_reassignments": ONE_REPLICA,
            "*.test_list_partition_reassignments": ONE_REPLICA,
            "*.test_alter_replica_log_dirs": "lead has one log dir",
            "*.test_describe_metadata_quorum": "lead belongs to no KRaft quorum",
            "*.test_describe_topic_partitions*": "lead lacks DescribeTopicPartitions",
            "*.test_list_config_resources": "lead lacks ListConfigResources",
            "*.test_kafka_version_infer": "lead has requests of Kafka 4.2 too",
        },
        fails_everywhere={"*.test_create_partitions": "it wants a broker with the id 0"},
        never_run="ssl_integration|sasl_integration",  # they start brokers of their own
    ),
    "sarama": SaramaSuite(
        package="github.com/IBM/sarama@v1.62.0",
        tags="functional",
        brokers=Brokers(ports=(29091, 29092, 29093, 29094, 29095), behind_proxies=True, auto_create=False),
        seconds=1800,
        environment={"TOXIPROXY_ADDR": "http://127.0.0.1:8474", "KAFKA_VERSION": "4.1.0"},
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
        never_run="gssapi",  # they need a Kerberos server
    ),
    "kafkajs": JestSuite(
        package="kafkajs 2.2.4",
        brokers=Brokers(ports=(9092, 9095, 9098), lead_ids=(1, 0, 2),
                        properties={"num.partitions": "2"}, secured={"SSL": 9093, "SASL_SSL": 9094},
                        users={"test": "testtest", "testscram": "testtestscram=256"}),
        seconds=1800,
        requirements=("jest@25", "jest-circus@25", "jest-extended@0.11", "execa@2", "glob@7", "jsonwebtoken@9", "mockdate@2", "semver@6", "uuid@3"),
        environment={"KAFKA_VERSION": "2.4", "NODE_ENV": "test", "KAFKAJS_NO_PARTITIONER_WARNING": "1", "KAFKAJS_DEBUG_PROTOCOL_BUFFERS": "1"},
    ),
    "librdkafka": LibrdkafkaSuite(
        package="librdkafka 2.15.0",
        brokers=Brokers(ports=(9092, 9093, 9094), properties={"num.partitions": "4", "group.min.session.timeout.ms": "1000"}),
        seconds=2400,
        environment={"TEST_KAFKA_VERSION": "4.1.0", "CI": "true"},  # with CI set, tests only warn of slow responses
    ),
}
