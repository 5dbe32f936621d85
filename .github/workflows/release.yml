# Builds a release, and publishes it if a tag started the run. A manual run is a dry run. See "Publish a release" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ['v[0-9]*']
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

defaults:
  run:
    shell: bash

env:
  IMAGE_REPOSITORY: ghcr.io/${{ github.repository }}
  NPM_REGISTRY: https://registry.npmjs.org/
  # The only place that names the published packages: NPM_PACKAGE, and client, recipes and testkit in NPM_SCOPE. Choose names that you own.
  NPM_PACKAGE: quorate
  NPM_SCOPE: '@quorate'

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          # The source is compared with the recorded release.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: node scripts/publishing/main.ts check-version
      - run: node --test interop/releases/version.test.ts

  # An image takes its libraries from the machine that builds it, so each architecture has its own Debian 12.
  servers:
    needs: version
    strategy:
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    container: node:24-bookworm
    timeout-minutes: 30
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Let the build read the time of the commit
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install --yes --no-install-recommends busybox libgssapi-krb5-2 netcat-openbsd rpm
      - run: npm ci --no-audit --no-fund
      # Naming the formats makes the build fail instead of leaving one out.
      - run: npm run dist -- --arch "$ARCH" --format tar deb rpm oci
      - run: dpkg -i release/*.deb && cd / && runuser -u quorate -- quorate server --check /etc/quorate/zoo_sample.cfg
      - uses: actions/upload-artifact@v6
        with:
          name: servers-${{ matrix.arch }}
          path: release/quorate*
          if-no-files-found: error

  libraries:
    needs: version
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: npm ci --no-audit --no-fund
      - run: npm test
      - run: node scripts/publishing/main.ts pack-npm
      - run: node scripts/publishing/main.ts pack-chart
      - uses: actions/upload-artifact@v6
        with:
          name: libraries
          path: release/quorate*
          if-no-files-found: error

  # A dry run ends here. Its artifact holds everything that a tag would publish.
  assemble:
    needs: [servers, libraries]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: actions/download-artifact@v7
        with:
          pattern: '{servers-*,libraries}'
          merge-multiple: true
          path: release
      - run: node scripts/publishing/main.ts index-images
      - run: node scripts/publishing/main.ts write-checksums
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: release
          compression-level: 0

  # Nothing is published unless every npm package exists and trusts this workflow.
  npm-check:
    if: github.event_name == 'push'
    needs: assemble
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: npm
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: release
      - run: node scripts/publishing/main.ts check-npm

  # The following jobs publish, each to one place, and they install nothing from npm. An image can be deleted but an npm version
  # cannot be replaced, so the images go first. The GitHub release announces the rest, so it goes last.
  containers:
    if: github.event_name == 'push'
    needs: npm-check
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: release
      - name: Log in
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login "${IMAGE_REPOSITORY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm registry login "${IMAGE_REPOSITORY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
      - id: images
        run: node scripts/publishing/main.ts push-images >> "$GITHUB_OUTPUT"
      - uses: actions/attest-build-provenance@v3
        with:
          subject-name: ${{ steps.images.outputs.repository }}
          subject-digest: ${{ steps.images.outputs.quorate }}
          push-to-registry: true
      - uses: actions/attest-build-provenance@v3
        with:
          subject-name: ${{ steps.images.outputs.repository }}
          subject-digest: ${{ steps.images.outputs.bitnami }}
          push-to-registry: true
      - uses: actions/attest-build-provenance@v3
        with:
          subject-name: ${{ steps.images.outputs.repository }}
          subject-digest: ${{ steps.images.outputs.confluent }}
          push-to-registry: true
      - id: chart
        run: node scripts/publishing/main.ts push-chart >> "$GITHUB_OUTPUT"
      - uses: actions/attest-build-provenance@v3
        with:
          subject-name: ${{ steps.chart.outputs.repository }}
          subject-digest: ${{ steps.chart.outputs.digest }}
          push-to-registry: true

  npm:
    if: github.event_name == 'push'
    needs: containers
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: npm
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: release
      - run: node scripts/publishing/main.ts publish-npm

  github:
    if: github.event_name == 'push'
    needs: npm
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: release
      - uses: actions/attest-build-provenance@v3
        with:
          subject-path: release/quorate*
      - run: node scripts/publishing/main.ts create-release
        env:
          GH_TOKEN: ${{ github.token }}
