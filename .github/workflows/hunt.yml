# Looks for faults for hours, and runs the benchmarks and the checks for a release.
name: Hunt
on:
  schedule:
    - cron: "0 1 * * 6"
  workflow_dispatch:

jobs:
  plan:
    uses: ./.github/workflows/plan.yml
    with:
      group: weekly

  hunt:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    runs-on: ubuntu-latest
    container: ${{ needs.plan.outputs.container }}
    env:
      # All targets in both variants have to fit into the six hours of a job.
      FUZZ_SECONDS: 420
      TORTURE_SECONDS: 7200
    steps:
      - uses: actions/checkout@v7
        with:
          # The part `publish` builds the released commit.
          fetch-depth: 0
      # Continues with the inputs of the last hunt.
      - uses: actions/cache@v6
        if: matrix.part == 'fuzz'
        with:
          path: fuzz/corpus
          key: corpus-${{ github.run_id }}
          restore-keys: corpus-
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run ${{ matrix.part }}
      - uses: actions/upload-artifact@v7
        if: failure() && matrix.part == 'fuzz'
        with:
          path: fuzz/artifacts

  # The client's tests with random faults, with many more seeds.
  faults:
    needs: plan
    runs-on: ubuntu-latest
    container: ${{ needs.plan.outputs.container }}
    steps:
      - uses: actions/checkout@v7
      - run: SEEDS=100..20000 cargo test --release -p kafka-edge despite_faults

  mutants:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        shard: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24]
    runs-on: ubuntu-latest
    container: ${{ needs.plan.outputs.container }}
    steps:
      - uses: actions/checkout@v7
      - run: tools/scripts/install "$CARGO_HOME" cargo-mutants
      - run: THOROUGH=1 cargo mutants --shard ${{ matrix.shard }}/${{ strategy.job-total }}
