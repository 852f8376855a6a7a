name: Test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The set-up unpacks Ceph from the distribution's packages, which is tested on Debian 12.
    container:
      image: node:22-bookworm
      # Reaps the processes that the kill tests leave without a parent.
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # MinIO, Garage and socat come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Used only if a tool's release cannot be downloaded.
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: actions/cache@v4
        with:
          path: ~/.cache/pulumi-cosi
          key: tools-${{ runner.arch }}-${{ hashFiles('tools/toolchain/tools.ts', 'tools/go/**') }}
      - run: .ci/run
