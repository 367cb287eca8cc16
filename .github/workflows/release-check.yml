# All tests that CI does not run, or runs only in part. Each run starts without earlier results.
name: release-check
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [main, operations, simulations]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: golang:1.26-bookworm
      options: --privileged --init # the tests start real daemons in network namespaces, and leave orphans
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the labs build the last release
      - run: git config --global --add safe.directory "$PWD"
      - run: make release-check PART=${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: release-check-${{ matrix.part }}
          path: bin/release-check
