#!/usr/bin/env bash
# The tests of librdkafka call Kafka's tool under this name, in KAFKA_PATH.
exec "$(dirname "${BASH_SOURCE[0]}")/../../../../../scripts/kafka" topics "$@"
