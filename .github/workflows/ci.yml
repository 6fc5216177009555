name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # .ci/run installs Debian's packages as root. On the runner itself, Chromium would be a snap,
    # and apt would start nginx, Caddy and Prometheus as services.
    container:
      image: node:26-bookworm
      # --init reaps orphaned processes, which would otherwise still count as running.
      # The other options allow the network namespaces of tests/network/network_long_test.ts.
      options: --init --cap-add SYS_ADMIN --security-opt apparmor=unconfined
    env:
      DEBIAN_FRONTEND: noninteractive
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The long tests take releases from the history.
          persist-credentials: false
      # Debian's Go is too old for tools/porcupine.
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version-file: tools/porcupine/go.mod
          cache: false
      - name: Make root the owner of the checkout, as git requires
        run: chown root:root .
      - name: Check that the tests of several hosts can make namespaces
        run: unshare -rn true
      - run: .ci/run
