# Runs the gate for each push to main and each pull request, with the suites that its changes can affect. See CONTRIBUTING.md.
name: Check

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: check-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  gate:
    uses: ./.github/workflows/suites.yml
    with:
      # After a first or a forced push, the clone has no earlier commit to compare with, so only the fixed suites run.
      arguments: --since ${{ (github.event.created || github.event.forced) && 'HEAD' || github.event.pull_request.base.sha || github.event.before }}
