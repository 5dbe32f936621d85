# Builds, checksums and publishes a release when its tag is pushed. See "Publish a release" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  # An image takes its libraries from the machine that builds it, so each architecture has its own Debian 12.
  servers:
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
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - name: Check the tag
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has the version $version."
            exit 1
          fi
      - run: npm ci --no-audit --no-fund
      - run: npm test
      - name: Pack the libraries and the chart
        run: |
          version=${GITHUB_REF_NAME#v}
          mkdir release
          helm package deploy/helm/quorate --destination release
          mv "release/quorate-$version.tgz" "release/quorate-chart-$version.tgz"
          npm pack --pack-destination release
          npm run pack
          cp tarballs/quorate-{client,testkit}-"$version".tgz release
      - uses: actions/upload-artifact@v6
        with:
          name: libraries
          path: release/quorate*
          if-no-files-found: error

  # Only this job can write to the repository, and it runs no code from npm.
  publish:
    needs: [servers, libraries]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum quorate* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Quorate ${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)." quorate* SHA256SUMS
