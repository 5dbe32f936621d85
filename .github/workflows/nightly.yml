# Runs every suite once a day. See CONTRIBUTING.md.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # All suites in one job would come close to a runner's limit of six hours.
  suites:
    strategy:
      fail-fast: false
      matrix:
        arguments:
          - --full --exclude interop,long
          - --only interop
          - --only long
    uses: ./.github/workflows/suites.yml
    with:
      arguments: ${{ matrix.arguments }}
