# Checks the keys and the buckets' settings every night, at the commit of the last `pulumi up`. A check that cannot run
# fails the job. The driver runs on the runner, with `credentialsFromEnv: "STORE"` and a read-only administrator.
name: drift
on:
  schedule:
    # Shortly after a run of rotate.yml, because a due rotation fails the check.
    - cron: "47 2 * * *"
  workflow_dispatch:
permissions: {}
# Separate from the `up` group: GitHub keeps one waiting run per group, so this could cancel a deployment.
concurrency:
  group: drift-prod
jobs:
  drift:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    # Limit this environment to the default branch, and give it no required reviewers.
    environment: prod-drift
    permissions:
      contents: read
    env:
      STACK: prod
    steps:
      # GitHub offers every branch and tag for a manual run, including those that nobody has reviewed.
      - name: Branch
        if: github.event_name == 'workflow_dispatch'
        env:
          REF: ${{ github.ref }}
          DEFAULT_BRANCH: ${{ github.event.repository.default_branch }}
        run: |
          if [ "$REF" != "refs/heads/$DEFAULT_BRANCH" ]; then
            echo "::error::A manual run must use the default branch. Run the workflow again from $DEFAULT_BRANCH."
            exit 1
          fi
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: pulumi/actions@v7
        with: { pulumi-version: ^3.281.0 }
      - name: Deployed
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
        run: |
          history=$(pulumi stack history --stack "$STACK" --json --page-size 50)
          commit=$(jq -r 'map(select(.kind == "update"))[0].environment["git.head"] // "HEAD"' <<< "$history")
          # The program runs with this environment's secrets, so it must have been merged.
          if ! git merge-base --is-ancestor -- "$commit" HEAD; then
            echo '::error::The last update did not deploy a commit of this branch. Deploy the branch first.'
            exit 1
          fi
          git checkout --quiet --detach "$commit"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - name: Install
        run: npm ci
      # Without this secret, the stack's kubernetes:kubeconfig applies.
      - name: Kubeconfig
        env:
          TEXT: ${{ secrets.KUBECONFIG }}
        run: |
          if [ -z "$TEXT" ]; then exit 0; fi
          umask 077
          # A k8s.Provider records the path in KUBECONFIG, and a plan with another path does not apply. So the job gets
          # its own home folder, with this kubeconfig and links to everything else in the runner's.
          mkdir -p "$RUNNER_TEMP/home/.kube"
          find "$HOME/" -mindepth 1 -maxdepth 1 ! -name .kube -exec ln -s {} "$RUNNER_TEMP/home" \;
          printf '%s\n' "$TEXT" > "$RUNNER_TEMP/home/.kube/config"
          echo "HOME=$RUNNER_TEMP/home" >> "$GITHUB_ENV"
          if [ -n "$KUBECONFIG" ]; then echo 'KUBECONFIG=' >> "$GITHUB_ENV"; fi
      - name: Drift
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          STORE_ACCESS_KEY_ID: ${{ secrets.STORE_ACCESS_KEY_ID }}
          STORE_SECRET_ACCESS_KEY: ${{ secrets.STORE_SECRET_ACCESS_KEY }}
          STORE_ADMIN_TOKEN: ${{ secrets.STORE_ADMIN_TOKEN }}
          DB_USER: ${{ secrets.DB_USER }}
          DB_PASSWORD: ${{ secrets.DB_PASSWORD }}
        run: |
          set -o pipefail
          code=0
          node_modules/.bin/pulumi-cosi status --stack "$STACK" || code=1
          pulumi preview --stack "$STACK" --refresh --diff --expect-no-changes 2>&1 | tee "$RUNNER_TEMP/log" || code=1
          # A refresh only warns of a bucket that it cannot read.
          if grep -q 'could not be checked for drift' "$RUNNER_TEMP/log"; then
            echo '::error::A resource could not be checked for drift. The warnings above say why.'
            code=1
          fi
          exit "$code"
