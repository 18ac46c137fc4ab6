name: Check
on:
  push:
    branches: [main]
  pull_request:

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        # Together, these are `./check.sh all`, `kfake` and `oldest`.
        parts:
          - tests verify thorough
          - style docs links package
          - api semver
          - drift oracle broker
          - kfake other-brokers rebalances
          - torture sim tls
          - wide sensor
          - no-std
          - site fuzz
          - features small tests-32 big-endian
          - hosts wycheproof
          - bare-metal size budgets
          - opt-levels
          - device defmt kernel
          - gateway-image gateway-firmware
          - mbedtls
          - c
          - sensor-firmware
          - boards
          - oldest
    runs-on: ubuntu-latest
    # The budgets in tools/benchmarks/codec are those of this compiler.
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
        with:
          # The part `api` builds the released commit.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run ${{ matrix.parts }}

  # The tests have to notice faults in the lines that a pull request changes.
  mutants:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: cargo install -q --locked cargo-mutants
      - run: |
          git config --global --add safe.directory "$PWD"
          git diff origin/${{ github.base_ref }}... >changes.diff
          cargo mutants --in-diff changes.diff
