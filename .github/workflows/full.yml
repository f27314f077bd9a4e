name: Full tests

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  full:
    runs-on: ${{ vars.FULL_TESTS_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 720
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the tests of mixed clusters build the last release
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: build/devcontainer/cache/ccache
          key: ccache-full-${{ github.sha }}
          restore-keys: ccache-
      - run: .devcontainer/run --privileged tests/run full
