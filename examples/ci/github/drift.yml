# Nightly drift check at the commit of the last `pulumi up`. It needs read access to the cluster. Checking buckets and keys
# also needs the driver, and `verifyCredentials` needs the store. A due rotation (`everyDays`) fails the check, so schedule
# a `pulumi up` before it.
name: drift
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
permissions: {}
# Separate from the `up` group: GitHub keeps one waiting run per group, so this could cancel a deployment.
concurrency:
  group: drift-prod
jobs:
  drift:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    env:
      STACK: prod
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: pulumi/actions@v6
      - name: Deployed
        id: deployed
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
        run: |
          history=$(pulumi stack history --stack "$STACK" --json --page-size 50)
          commit=$(jq -r 'map(select(.kind == "update"))[0].environment["git.head"] // ""' <<< "$history")
          echo "commit=${commit:-$GITHUB_SHA}" >> "$GITHUB_OUTPUT"
      - uses: actions/checkout@v5
        with:
          ref: ${{ steps.deployed.outputs.commit }}
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
          cache: npm
      - name: Install
        run: npm ci
      # For Kubernetes, uncomment this step and KUBECONFIG below, or set the stack's kubernetes:kubeconfig.
      # - name: Kubeconfig
      #   env:
      #     TEXT: ${{ secrets.KUBECONFIG_READER }}
      #   run: |
      #     umask 077
      #     printf '%s\n' "$TEXT" > "$RUNNER_TEMP/kubeconfig"
      - name: Drift
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          # KUBECONFIG: ${{ runner.temp }}/kubeconfig
        run: pulumi preview --stack "$STACK" --refresh --diff --expect-no-changes
