# Every job runs on a machine of GitHub. A pull request can change this file, so no condition in it could keep the pull
# request's code away from a runner of ours. That leaves out the stage `kubernetes`, which needs cgroup v1.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    name: ${{ matrix.stages }}
    runs-on: ubuntu-24.04
    container:
      # The compiler, C library and valgrind of verify/counts/baseline.txt.
      image: rust:1.100.1-bookworm
      # Tests make network namespaces, mount disks and start containers.
      options: --privileged --init
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        # The stages of a job share most of what they compile.
        include:
          - stages: dependencies tidy lint manifests macos
          - stages: build test counterparts examples clients clusters backups drills hiccups simulator
          - stages: smoke wheels npm nextjs wordpress history fuzz harness model schedules long-simulator counts
          - stages: long-clusters long-drills mirror imports s3 browser firefox
          - stages: proxies generated-clients redis-clients http2-clients bench package image cluster-guide
          - stages: update compatibility
    steps:
      - uses: actions/checkout@v6
        with:
          # The stages `update` and `compatibility` build an earlier commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/run ${{ matrix.stages }}

  # The README's test command. Without `CI`, a test that needs root or a program of Linux is skipped.
  macos:
    runs-on: macos-latest
    timeout-minutes: 60
    steps: &readme-tests
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: rustup toolchain install 1.100.1 --profile minimal
      - run: env -u CI cargo +1.100.1 test --locked --no-fail-fast

  arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 60
    steps: *readme-tests
