# shellcheck shell=bash
# The parts of `scripts/test --long`, which sources this file. A function part_NAME is a part, and the comment above it is its help.
# The nightly workflow takes its jobs from these names.

long_parts() { sed -n 's/^part_\([a-z]*\)() .*/\1/p' "${BASH_SOURCE[0]}"; }
describe_long_parts() {
  awk '/^# / { text = text (text ? "\n             " : "") substr($0, 3); next }
       /^part_/ { gsub(/^part_|\(.*/, ""); printf "  %-10s %s\n", $0, text }
       { text = "" }' "${BASH_SOURCE[0]}"
}

unittest() { python3 -B -m unittest -v "$@"; }
program_and_kafka() {  # VERSION...
  setup build kafka
  install_kafka "$@"
  scripts/build release slipstream
}
install_kubernetes() {
  local home=${XDG_CACHE_HOME:-$HOME/.cache}/slipstream/kubernetes
  [[ -x $home/bin/kube-apiserver ]] || micromamba create -y -q -p "$home" -c conda-forge kubernetes-helm kubernetes-server kubernetes-client etcd
  PATH=$home/bin:$PATH  # before the older etcd of scripts/setup
}
build_older() {  # COMMIT
  [[ -z ${SLIPSTREAM_OLDER:-} ]] || return 0
  local tree=$PWD/build/older/$1
  setup older
  mkdir -p "$tree"
  git archive "$1" | tar -x -C "$tree"
  (cd "$tree" && cmake --preset release -DSLIPSTREAM_TESTS=OFF && cmake --build build/release --target slipstream)
  export SLIPSTREAM_OLDER=$tree/build/release/slipstream
}

# the whole tables and client suites of which --all runs a sample, most of them on real Kafka; -R selects some; needs Go 1.27
part_tables() {
  setup test
  install_kafka 2.4.1
  build_and_fetch fetch_for_all release long_tests
  run_ctest release -C long -L '^long$'
}

# plain cmake builds everything with the system's compiler, also unit tests and benchmarks, and plain ctest passes
part_cmake() {
  setup build
  cmake -B build/cmake
  cmake --build build/cmake --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-2}"
  run_ctest cmake
}

# the C++ tests and simulators under AddressSanitizer and UndefinedBehaviorSanitizer; --asan is short for it
part_asan() {
  scripts/build asan cxx_tests
  run_ctest asan -C long -L '^cxx$'
}

# ThreadSanitizer for the C++ tests and simulators, mirror, backup, restore, and three brokers of join
part_tsan() {
  scripts/build tsan cxx_tests slipstream
  run_ctest tsan -C long -L '^cxx$'
  TSAN_OPTIONS=halt_on_error=1 run_ctest tsan -C long -R '^(copy_threads|mirror_on_threads)$'
  setup kafka
  install_kafka 4.4.0
  SLIPSTREAM=build/tsan/slipstream TSAN_OPTIONS=suppressions=$PWD/tests/support/tsan.supp unittest tests.system.threads.long_races
}

# a leader on a frozen disk gives way, one on a busy disk stays, and the other log dirs of join keep working; needs root and loop devices
part_frozen() {
  setup disk
  program_and_kafka 4.4.0
  unittest tests.system.threads.long_frozen_disk tests.system.threads.long_hung_leader
}

# the simulators and the table of sabotage must find each mistake in tests/sim/mutants
part_mutants() {
  setup build
  tests/sim/mutants/run --quick
}

# the whole table of tests/system/sabotage, 60 of its cells for lead on real Kafka, and 200 pairs of acts;
# each kind of damage to each kind of object in a backup, through each command
part_sabotage() {
  local failed=0
  program_and_kafka 4.4.0
  scripts/build release slipstream_c
  python3 -B -m tests.system.sabotage lead || failed=1
  python3 -B -m tests.system.sabotage kafka || failed=1
  python3 -B -m tests.system.sabotage lead-on-kafka --count 60 || failed=1
  python3 -B -m tests.system.sabotage pairs --count 200 || failed=1
  unittest tests.tools.backup.long_damage || failed=1
  return "$failed"
}

# mirror, link and backup raise no false alarm in three runs of SLIPSTREAM_ENDURANCE_MINUTES (20) with real Kafka
part_endurance() {
  program_and_kafka 2.4.1 4.4.0
  unittest tests.system.sabotage.endurance
}

# all commands under random faults on real Kafka: SLIPSTREAM_CHAOS_SEEDS (10) seeds of three minutes;
# and promote with each of three Kafka brokers killed
part_chaos() {
  local failed=0
  program_and_kafka 4.4.0
  unittest tests.system.chaos.long_broker_down || failed=1
  python3 -B -m tests.system.chaos --seed "$RANDOM" --count "${SLIPSTREAM_CHAOS_SEEDS:-10}" || failed=1
  return "$failed"
}

# Kafka's own verifiers judge three brokers of join in SLIPSTREAM_JUDGE_RUNS (10) runs of kills and restarts,
# and find a planted loss
part_judges() {
  program_and_kafka 4.4.0
  SLIPSTREAM_JUDGE_RUNS=${SLIPSTREAM_JUDGE_RUNS:-10} \
    unittest tests.system.kafka.test_judges tests.system.kafka.long_planted_loss
}

# what running clients of three libraries do when a name moves to a promoted link's target;
# needs user namespaces and Go 1.27
part_dns() {
  setup test
  program_and_kafka 4.1.0 4.4.0
  unittest tests.system.kafka.long_dns_failover
}

# Flink, Spark and a sink of Connect move with their checkpoints and offsets, by a link and by a mirror;
# fetches 440 MB of jars
part_jobs() {
  program_and_kafka 4.4.0
  unittest tests.system.kafka.long_stream_jobs
}

# an application with Avro, a group and transactions moves by the guide between two clusters with ACLs, by a
# mirror and by a link; needs Go 1.27
part_move() {
  setup test
  program_and_kafka 4.4.0
  unittest tests.system.kafka.long_whole_move
}

# returning replicas and deleted records: on Kafka, and with join beside it
part_replicas() {
  program_and_kafka 4.4.0
  unittest tests.system.kafka.test_equal_replicas
}

# members of commit 01892e27 run beside new ones through a rolling upgrade; rolling restarts with large tables
part_members() {
  local tree=$PWD/build/older/01892e27-library
  setup build older
  scripts/build release member_node
  mkdir -p "$tree"
  git archive 01892e27 | tar -x -C "$tree"
  (cd "$tree" && cmake --preset release -DSLIPSTREAM_TESTS=OFF && cmake --build build/release --target slipstream_replicas)
  SLIPSTREAM=build/release/member_node SLIPSTREAM_OLDER_TREES=$tree \
    unittest tests.embed.members.long_upgrade tests.embed.members.long_large_tables
}

# nodes and etcd under random faults for SLIPSTREAM_NODE_SECONDS (1,800), and ten minutes in which no leader may move;
# needs root, loop devices and Go 1.27
part_node() {
  setup test
  scripts/build release node_process
  SLIPSTREAM=build/release/node_process SLIPSTREAM_NODE_SECONDS=${SLIPSTREAM_NODE_SECONDS:-1800} SLIPSTREAM_NODE_SEED=$RANDOM \
    SLIPSTREAM_NODE_QUIET_SECONDS=600 unittest tests.embed.node.test_faults tests.embed.node.test_service
}

# a mirror of commit 01892e27 and a new one share partitions
part_sharing() {
  setup build
  scripts/build release slipstream
  build_older 01892e27
  unittest tests.tools.mirror.long_older_sharing
}

# join and a link in a cluster with the first metadata.version of Kafka 4.5
part_level() {
  program_and_kafka 4.4.0
  unittest tests.system.kafka.long_metadata_level
}

# mirror, restore and link store the notes of 10,000 topics with long names on real Kafka, and resume what an
# older commit began; each spelling of a selection in a link and in promote
part_notes() {
  program_and_kafka 4.4.0
  build_older fc9cbe7a
  unittest tests.system.kafka.long_older_copies tests.system.kafka.long_link_selections tests.system.kafka.long_many_notes
}

# join and a link name what limits them, with real Kafka; follow and restore name a slow disk
part_waits() {
  setup disk
  program_and_kafka 4.4.0
  unittest tests.system.kafka.long_slow_parts
}

# 2,000 requests of restore and consume agree with a model
part_restores() {
  setup build
  scripts/build release slipstream
  SLIPSTREAM_RESTORE_HISTORIES=50 unittest tests.tools.restore.test_model
}

# 5,000 versions of schemas are copied through kills and 429s, and a link promotes with schemas; needs Go 1.27
part_schemas() {
  setup test
  program_and_kafka 4.4.0
  SLIPSTREAM_TEST_SCHEMAS=5000 unittest tests.tools.mirror.schemas.test_copy tests.system.kafka.long_link_schemas
}

# doctor, mirror, restore and verify between the stand-ins of all hosted services
part_hosted() {
  scripts/build release slipstream
  unittest tests.system.hosted.long_table
}

# new inputs for each fuzz target, for a minute each
part_fuzz() { tests/fuzz/run --seconds 60; }

# kills and power cuts with real Kafka: a run of SLIPSTREAM_SOAK_MINUTES (6), then three of a third of that; needs root
part_soak() {
  local minutes=${SLIPSTREAM_SOAK_MINUTES:-6}
  setup test
  build_and_fetch fetch_for_all release slipstream
  python3 -B -m tests.system.soak --minutes "$minutes"
  tests/system/soak/kills $((minutes * 60 / 3))
}

# the Helm chart in a real control plane, and its pods against real Kafka; needs root, and helm, kubectl, etcd,
# kube-apiserver and kube-controller-manager in PATH, or micromamba to install them
part_chart() {
  command -v kube-apiserver > /dev/null || install_kubernetes
  program_and_kafka 4.4.0
  python3 -B -m tests.tools.backup.s3_server
  unittest tests/packaging/chart/test_*.py
}

# the tars of scripts/release work with nothing but glibc 2.28, arm64 under qemu; its deb and rpm install;
# C, C++ and Rust link its library; needs root, micromamba and Rust 1.100
part_release() {
  scripts/release
  setup kafka logins
  install_kafka 4.4.0
  unittest tests/packaging/release/test_*.py
  tests/packaging/in_fresh_debian build/dist/slipstream_*_amd64.deb
}

# scripts/demo installs, builds and runs in a fresh Debian 13; needs root
part_demo() { scripts/fresh-debian scripts/demo; }
