# Looks for faults for hours. check.yml does the same in its short form.
name: Hunt
on:
  schedule:
    - cron: "0 1 * * 6"
  workflow_dispatch:

jobs:
  fuzz:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
      # Continues with the inputs of the last hunt.
      - uses: actions/cache@v4
        with:
          path: fuzz/corpus
          key: corpus-${{ github.run_id }}
          restore-keys: corpus-
      - run: FUZZ_SECONDS=900 .ci/run fuzz
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          path: fuzz/artifacts

  # The client with random faults, in a simulated cluster and with real brokers.
  faults:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: SEEDS=100..20000 cargo test --release -p kafka-edge despite_faults
      - run: .ci/run wide-all sensor-all slow-cluster fleet-bench fleet-all
      - run: TORTURE_SECONDS=7200 .ci/run torture

  benchmarks:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run fleet-memory linux-bench

  mutants:
    strategy:
      fail-fast: false
      matrix:
        shard: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19]
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: cargo install -q --locked cargo-mutants
      - run: THOROUGH=1 cargo mutants --shard ${{ matrix.shard }}/20

  coverage:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run coverage

  # Builds the packages as users get them, asks for known vulnerabilities, and compares the API with that of the last
  # release.
  release:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run publish advisories
