name: Test

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 1 * * *"
    # Tests the newest @pulumi/pulumi, whose private functions the plugin calls. A step below repeats this schedule.
    - cron: "17 4 * * 1"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # A scheduled run has test:full in six shards. Any other runs the gate.
  test:
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(github.event_name == 'schedule' && '[1, 2, 3, 4, 5, 6]' || '[1]') }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The set-up unpacks Ceph from the distribution's packages, which is tested on Debian 12.
    container:
      image: node:26-bookworm
      # --init reaps the processes that the kill tests leave without a parent.
      # --privileged allows the namespaces and mounts of the drivers' isolation tests and of the local node.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # A test builds the older releases from their commits.
          fetch-depth: 0
      - name: Prepare the container
        # The checkout belongs to another user, and actions/checkout trusts it only for its own commands.
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends iproute2 jq python3-venv
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Allow the local node's user namespace
        if: github.event_name == 'schedule'
        # Ubuntu's kernel restricts it even in a privileged container. Other kernels lack the setting.
        run: sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      # MinIO, Garage, rclone, psql and socat come from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # Builds the test drivers, and any tool whose release cannot be downloaded.
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - uses: actions/cache@v6
        with:
          path: ~/.cache/pulumi-cosi
          # test:full has more tools, and an entry is never updated.
          key: tools-${{ github.event_name == 'schedule' && 'full' || 'gate' }}-${{ runner.arch }}-${{ hashFiles('tools/toolchain/tools.ts', 'tools/go/**') }}
      - name: Install the newest Pulumi SDK
        if: github.event.schedule == '17 4 * * 1'
        # The build comes first, because the set-up replaces a node_modules folder that it did not install.
        run: |
          npm run build
          npm install --no-save --ignore-scripts @pulumi/pulumi@latest
          npm ls --depth=0 @pulumi/pulumi
      - if: github.event_name != 'schedule'
        run: .ci/run
      - if: github.event_name == 'schedule'
        run: npm run test:full -- --shard ${{ matrix.shard }}/${{ strategy.job-total }}
