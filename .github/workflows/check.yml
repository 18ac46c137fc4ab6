name: Check
on:
  push:
    branches: [main]
  pull_request:

jobs:
  plan:
    uses: ./.github/workflows/plan.yml
    with:
      group: push

  # This is README's test command.
  test:
    needs: plan
    runs-on: ubuntu-latest
    container: ${{ needs.plan.outputs.container }}
    steps:
      - uses: actions/checkout@v7
      - uses: Swatinem/rust-cache@v2
      - run: cargo test --locked

  check:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    runs-on: ubuntu-latest
    container: ${{ needs.plan.outputs.container }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The part `released` builds the released commit.
          fetch-depth: 0
      # Debian's Node.js is too old for Playwright.
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ needs.plan.outputs.node }}
      - run: git config --global --add safe.directory "$PWD"
      # This keeps only the dependencies, since GitHub has no room for whole builds of all parts. For the same reason, pull
      # requests use the cache of main, and save none.
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.part }}
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: .ci/run ${{ matrix.part }}

  # The tests have to notice faults in the lines that a pull request changes.
  mutants:
    if: github.event_name == 'pull_request'
    needs: plan
    runs-on: ubuntu-latest
    container: ${{ needs.plan.outputs.container }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: Swatinem/rust-cache@v2
      - run: tools/scripts/install "$CARGO_HOME" cargo-mutants
      - run: |
          git config --global --add safe.directory "$PWD"
          git diff "origin/$GITHUB_BASE_REF..." >changes.diff
          cargo mutants --in-diff changes.diff
