name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: The seed of a night to repeat
        required: false

permissions:
  contents: read

jobs:
  search:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100.1-bookworm
      # Drills mount disks.
      options: --privileged --init
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        # The parts of .ci/nightly.
        part: [simulator-default, simulator-moving, simulator-one-copy, simulator-one-copy-moving, simulator-copies, simulator-health, simulator-clicks, simulator-marks, simulator-joins, simulator-voters, simulator-slips, simulator-load, properties, clients, fuzzer, schedules, drills, mixed, disasters, hiccups, advisories]
    steps:
      - uses: actions/checkout@v6
        with:
          # The part `clients` installs the packages of earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/nightly "$SEED" ${{ matrix.part }}
        env:
          SEED: ${{ inputs.seed || github.run_id }}
