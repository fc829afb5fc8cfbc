name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    name: Debian ${{ matrix.debian }}, ${{ matrix.parts }}
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
        parts:
          - static test memory node
          - long:1/3
          - long:2/3
          - long:3/3
          - cluster clients updates dgram
    container:
      image: debian:${{ matrix.debian }}
      # Tests create network and mount namespaces, and keep databases in /dev/shm.
      options: --privileged --init --shm-size=2g
    steps:
      # Without Git, the next step downloads an archive, but some tests need a clone.
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git ca-certificates bzip2
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Without micromamba in the PATH, the MySQL and grpcurl tests would be skipped.
      - run: micromamba --version
      - run: .ci/run install
      - run: .ci/run ${{ matrix.parts }}
