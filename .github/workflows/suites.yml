# Runs .ci/run for the other workflows, and keeps the logs of a failed run.
name: Suites

on:
  workflow_call:
    inputs:
      arguments:
        description: The arguments of .ci/run
        type: string
        required: true

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  run:
    runs-on: ubuntu-24.04
    container:
      # The suites expect Debian 12's versions of ZooKeeper and its clients.
      image: node:24-bookworm
      # Some suites mount volumes and create network namespaces. The init process reaps killed servers.
      options: --privileged --init
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v6
        with:
          # Earlier releases are run from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Let git read the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
      - name: Run the suites
        env:
          ARGUMENTS: ${{ inputs.arguments }}
        run: |
          read -ra arguments <<< "$ARGUMENTS"
          .ci/run "${arguments[@]}"
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs ${{ inputs.arguments }}
          path: node_modules/.cache/ci
          include-hidden-files: true
