name: Test

on:
  pull_request:
  push:
    branches: [main]
  # Tests the newest @pulumi/pulumi, whose private functions the plugin calls.
  schedule:
    - cron: "17 4 * * 1"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6]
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
          # A test builds the older releases from their commits.
          fetch-depth: 0
      # MinIO, Garage, rclone, psql and socat come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Builds the test drivers, and any tool whose release cannot be downloaded.
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: actions/cache@v4
        with:
          path: ~/.cache/pulumi-cosi
          key: tools-${{ runner.arch }}-${{ hashFiles('tools/toolchain/tools.ts', 'tools/go/**') }}
      - name: Install the newest Pulumi SDK
        if: github.event_name == 'schedule'
        # The build comes first, because the set-up replaces a node_modules folder that it did not install.
        run: |
          npm run build
          npm install --no-save --ignore-scripts @pulumi/pulumi@latest
          npm ls --depth=0 @pulumi/pulumi
      - run: npm run test:full -- --shard ${{ matrix.shard }}/${{ strategy.job-total }}
