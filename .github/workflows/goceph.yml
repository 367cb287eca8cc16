# The default build does not use go-ceph. This tests the build that does, on real Ceph.
name: goceph
on:
  pull_request:
    paths: [internal/source/ceph/**, go.mod]
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  goceph:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: golang:1.26-bookworm
      options: --privileged --init # the tests start real daemons in network namespaces, and leave orphans
    steps:
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      - run: make goceph
