name: Search for faults

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

# The seeds follow from the run's number, so each run tries new ones and a rerun repeats them.
jobs:
  chaos:
    name: chaos ${{ matrix.options }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        options:
          - --runs 6 --minutes 5
          - --minutes 30 --faults all --site writers,applications
          - --calls all --site forwarding,names,applications
    container:
      image: debian:12
      # The members run in network and mount namespaces.
      options: --privileged --init --shm-size=2g
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # Some sites have a member of the previous release.
          fetch-depth: 0
      - run: git config --system --add safe.directory '*'
      - run: .ci/run install
      - run: npm run chaos -- --seed "$((100000 + GITHUB_RUN_NUMBER * 6))" ${{ matrix.options }} --out /tmp/chaos
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: chaos-${{ strategy.job-index }}
          path: /tmp/chaos

  ageing:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq etcd-server
      - run: AGEING_MEMBERS=3 npm test -- test/ageing/old-server.long.test.ts

  fixed-seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # Tests create network and mount namespaces.
      options: --privileged --init --shm-size=2g
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --system --add safe.directory '*'
      - run: .ci/run install
      - run: git grep -l 'seedCount(' 'test/*.test.ts' | ALL_SEEDS=1 xargs npm run test:long --

  properties:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: |
          git grep -lE "from '(fast-check|.*/seed\.ts)'" 'test/*.test.ts' |
            TESTS=all TESTS_SEED=$((100000 + GITHUB_RUN_NUMBER)) xargs npm test --

  mutants:
    name: mutants ${{ matrix.suite }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        suite:
          ['', --cluster, --half-alive, --shared, --writes, --etcd, --roles, --pushes, --overload]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: src/launcher/node test/sim/mutants/run.ts --quick ${{ matrix.suite }}

  simulate:
    name: ${{ matrix.program }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { program: test/sim/run.ts, seeds: 5000 }
          - { program: test/sim/cluster/run.ts, seeds: 300 }
          - { program: test/sim/cluster/half-alive.ts, seeds: 300 }
          - { program: test/sim/cluster/shared.ts, seeds: 1000 }
          - { program: test/sim/cluster/writes.ts, seeds: 300 }
          - { program: test/sim/etcd/run.ts, seeds: 1000 }
          - { program: test/sim/roles/run.ts, seeds: 1000 }
          - { program: test/sim/overload/run.ts, seeds: 300 }
          - { program: test/sim/bridge/run.ts, seeds: 1000 }
    env:
      PROGRAM: ${{ matrix.program }}
      SEEDS: ${{ matrix.seeds }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: |
          first=$((100000 + GITHUB_RUN_NUMBER * SEEDS))
          src/launcher/node "$PROGRAM" --seeds "$first-$((first + SEEDS - 1))"
