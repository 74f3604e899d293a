name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    name: ${{ matrix.tier }}, Node ${{ matrix.node }}
    strategy:
      # One run shows the failures of all tiers.
      fail-fast: false
      matrix:
        include:
          - { tier: quick, node: 20, script: test }
          - { tier: quick, node: 24, script: test }
          - { tier: slow, node: 20, script: 'test:slow' }
          - { tier: long, node: 20, script: 'test:long' }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests install Debian packages, and need root for network namespaces and disk images.
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The run `upgrade` can build an earlier release from its commit.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Each script installs and builds first. GitHub sets CI, so a skipped test is a failure.
      - run: npm run ${{ matrix.script }}
