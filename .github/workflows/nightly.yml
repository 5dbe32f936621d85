# Runs every suite, and a campaign of fresh seeds, once a day. See CONTRIBUTING.md.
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

  # Each night starts at another random seed. See docs/internals/simulator.md.
  campaign:
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: npm ci
      - run: npm run campaign -- --minutes 300
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: campaign
          path: campaign
