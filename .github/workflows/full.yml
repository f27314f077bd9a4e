name: Full tests

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  shard:
    strategy:
      fail-fast: false
      matrix:
        shard: [quick, codecs, simulation, analysis, suites, upgrades, variants, seeds, clients,
                kafka-clients, migration, applications, soak, timing-cluster, timing-clients, faults,
                partitions, members, disks, overload, scale, streams, large-nodes, archive,
                operations, non-root, image, devcontainer, containers, packages, package-libraries,
                asan-units, asan-nodes, fuzz, tsan, gcc, no-unity, test-includes]
    runs-on: ${{ vars.FULL_TESTS_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the tests of mixed clusters build the last release
          persist-credentials: false
      # A cache for each shard would evict that of CI.
      - uses: actions/cache/restore@v6
        with:
          path: |
            build/devcontainer/cache/ccache
            build/devcontainer/cache/warren
          key: ccache-tests-${{ github.sha }}
          restore-keys: ccache-tests-
      - run: .devcontainer/run --privileged tests/run ${{ matrix.shard }}
        env:
          DEBEMAIL: ${{ vars.DEBEMAIL || format('{0}@users.noreply.github.com', github.actor) }}
      - uses: actions/upload-artifact@v7
        with:
          name: passed-${{ matrix.shard }}
          path: build/devcontainer/passed
