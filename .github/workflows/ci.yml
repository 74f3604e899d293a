name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    name: ${{ matrix.tier }}
    strategy:
      # One run shows the failures of all tiers.
      fail-fast: false
      matrix:
        include:
          - { tier: quick, script: test }
          - { tier: slow, script: 'test:slow' }
          - { tier: long, script: 'test:long' }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests install Debian packages, and need root for network namespaces and disk images.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The run `upgrade` can build an earlier release from its commit.
          fetch-depth: 0
      # The Redis that the port is compared with comes from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Each script installs and builds first. GitHub sets CI, so a skipped test is a failure.
      - run: npm run ${{ matrix.script }}
