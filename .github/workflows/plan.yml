# Gives the other workflows the parts of a group in tools/scripts/parts.txt, and the versions in tools/scripts/versions.sh.
name: Plan
on:
  workflow_call:
    inputs:
      group:
        type: string
        required: true
    outputs:
      parts:
        value: ${{ jobs.plan.outputs.parts }}
      container:
        value: ${{ jobs.plan.outputs.container }}
      node:
        value: ${{ jobs.plan.outputs.node }}

jobs:
  plan:
    runs-on: ubuntu-latest
    outputs:
      parts: ${{ steps.read.outputs.parts }}
      container: ${{ steps.read.outputs.container }}
      node: ${{ steps.read.outputs.node }}
    steps:
      - uses: actions/checkout@v7
      - id: read
        env:
          GROUP: ${{ inputs.group }}
        run: |
          source tools/scripts/versions.sh
          parts=$(./check.sh --list "$GROUP")
          {
            echo "parts=$(jq -cnR '[inputs]' <<<"$parts")"
            echo "container=rust:${versions[rust]}-bookworm"
            echo "node=${versions[node]}"
          } >>"$GITHUB_OUTPUT"
