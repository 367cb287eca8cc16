name: test
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
concurrency:
  # The run of a push tests only what that push has changed, so the next push must not cancel it.
  group: test-${{ github.ref }}-${{ github.event_name == 'push' && github.sha || '' }}
  cancel-in-progress: true
jobs:
  test:
    # The stages of `make test-all`.
    strategy:
      fail-fast: true # so a failure of gate ends the others
      matrix:
        stage: [gate, test, other-labs, staticcheck, long, race]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: golang:1.26-bookworm
      options: --privileged --init # the tests start real daemons in network namespaces, and leave orphans
    env:
      GOCACHE: /root/.cache/go-build # in a container, GitHub sets HOME to /github/home, so Go would use another directory
      QUORATE_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/cache@v4
        with:
          path: |
            /root/.cache/go-build
            /go/pkg/mod
          key: go-${{ matrix.stage }}-${{ hashFiles('go.sum') }}-${{ github.sha }}
          restore-keys: go-${{ matrix.stage }}-${{ hashFiles('go.sum') }}-
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run ${{ matrix.stage }}
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - run: docker build -t quorate .
      - run: docker run --rm quorate --version
      - run: docker save --output image.tar quorate
      - uses: actions/upload-artifact@v4
        if: github.ref_type == 'tag'
        with:
          name: image
          path: image.tar
