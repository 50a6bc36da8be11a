name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

env:
  CARGO_TERM_COLOR: always

jobs:
  build:
    name: build the wheel and the archive
    # The files for Arm are experimental, and are left out of a release if they fail.
    continue-on-error: ${{ matrix.runner != 'ubuntu-latest' }}
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, ubuntu-26.04-arm]
    runs-on: ${{ matrix.runner }}
    # The program needs a glibc nearly as new as the one that it is built with. That of Debian 12 is
    # older than the runner's, and gives the requirement that docs/install.md states.
    container: rust:1.100.1-bookworm
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - run: .ci/check-version "$GITHUB_REF_NAME"
      - run: apt-get update -q && apt-get install -q -y --no-install-recommends python3-venv
      - run: python3 .ci/status.py release
      - run: .ci/dist
      - uses: actions/upload-artifact@v7
        with: { name: "dist-${{ runner.arch }}", path: target/dist, if-no-files-found: error }

  try:
    name: install them on another system
    needs: build
    # The files for Arm are experimental, and are left out of a release if they fail.
    continue-on-error: ${{ matrix.runner != 'ubuntu-latest' }}
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, ubuntu-26.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: "dist-${{ runner.arch }}", path: target/dist }
      # Clusters run in user namespaces, which Ubuntu restricts through AppArmor.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/installed pip uv archive
      - uses: actions/upload-artifact@v7
        with: { name: "tried-${{ runner.arch }}", path: target/dist, if-no-files-found: error }

  publish:
    name: attach them to the release
    needs: try
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with: { pattern: "tried-*", path: built }
      - run: |
          mkdir dist
          find built \( -name '*.whl' -o -name '*.tar.gz' \) -exec cp {} dist \;
          find built -name SHA256SUMS -exec cat {} + >dist/SHA256SUMS
      # The release exists already if the tag was made on GitHub's page for releases.
      - run: |
          tag=$GITHUB_REF_NAME
          docs=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$tag/docs
          if gh release view "$tag" >/dev/null 2>&1; then
            gh release upload "$tag" dist/*
          else
            gh release create "$tag" dist/* --verify-tag --title "aftermath ${tag#v}" \
              --notes "See the [changelog]($docs/changelog.md), and [how to install]($docs/install.md)."
          fi
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
