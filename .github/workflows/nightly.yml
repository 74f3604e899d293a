name: Nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    # The named runs install Debian packages, and need root for network namespaces and disk images.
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
      - run: npm run test:nightly -- --minutes 270 --out nightly
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: nightly
          path: nightly
