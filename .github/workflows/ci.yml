name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  debian-12:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # --privileged: for io_uring, which Docker blocks by default, and for the tests' loop devices and network namespaces.
      # --init: reaps the servers that the tests start in the background, as a real system does.
      # --shm-size: the images of the failing disks are in /dev/shm, and do not fit into Docker's 64 MB.
      options: --privileged --init --shm-size 2g
    defaults:
      run:
        shell: bash
    steps:
      - name: Install git, and zstd for the cache
        run: apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates git zstd
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # scripts/tidy examines the files of the latest commits
      - uses: actions/setup-go@v7  # the client suites need a newer Go than Debian 12 has
        with:
          go-version: "1.27"
          cache: false
      - uses: mamba-org/setup-micromamba@v3  # the tests install MinIO with it
        with:
          init-shell: none
      - run: .ci/toolchain /opt/tools
      - name: Compiler cache, Kafka and Python tools
        uses: actions/cache@v6
        with:
          path: build/cache
          key: debian-12-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: debian-12-
      - name: Run every check and test
        run: |
          git config --global --add safe.directory "$PWD"  # another user's, seen from the container
          export XDG_CACHE_HOME=$PWD/build/cache CCACHE_MAXSIZE=2G
          .ci/run
      - name: Install the package in a fresh Debian
        run: tests/packaging/in_fresh_debian

  # Other systems with apt.
  debian-13:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:13
      options: --privileged --init --shm-size 2g
    steps:
      - name: Install git
        run: apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3  # the tests install MinIO with it
        with:
          init-shell: none
      - run: .ci/toolchain /opt/tools
      - run: git config --global --add safe.directory "$PWD" && scripts/test --unit

  ubuntu-24:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: ubuntu:24.04
      options: --privileged
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3  # Ubuntu's compiler is too old, so the demo takes conda-forge's
        with:
          init-shell: none
      - run: scripts/demo

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: docker build -f packaging/Dockerfile -t slipstream .
      - run: docker run --rm slipstream --version
