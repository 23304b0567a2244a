name: Prepare
description: Adds to Rust's container image what the checks don't install themselves.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        # The checkout belongs to the runner's user, and the job runs as root.
        git config --global --add safe.directory '*'
        rustup component add clippy rustfmt
        rustup target add wasm32-unknown-unknown
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
