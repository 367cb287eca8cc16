name: soak
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  soak:
    # The parts of `make soak`. Together they take longer than one job may run.
    strategy:
      fail-fast: false
      matrix:
        part: [fuzz, vm, tests, simulations, kill, repeat]
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    container:
      image: golang:1.26-bookworm
      options: --privileged --init # the tests start real daemons in network namespaces, and leave orphans
      volumes:
        - /var/cache/quorate # the image of the VM is built with overlayfs, which cannot write to the container's own overlayfs
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the test of upgrades builds earlier releases
      - run: git config --global --add safe.directory "$PWD"
      - run: make soak-${{ matrix.part }}
