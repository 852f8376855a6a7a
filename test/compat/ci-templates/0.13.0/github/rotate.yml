# Rotates the keys that are due (`everyDays`), and revokes old keys after their overlap. It deploys the commit of the last
# successful update again, so it never applies a merge that awaits approval.
name: rotate
on:
  schedule:
    - cron: "17 2,8,14,20 * * *"
  workflow_dispatch:
permissions: {}
# Separate from the `up` group: GitHub keeps one waiting run per group, so this could cancel a deployment.
concurrency:
  group: rotate-prod
jobs:
  rotate:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # Limit this environment to the default branch, and give it no required reviewers.
    environment: prod-rotate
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
          pulumi stack history --stack "$STACK" --json --page-size 50 > "$RUNNER_TEMP/history"
          commit=$(jq -r 'map(select(.kind != "refresh" and .kind != "rename"))[0]
            | select(.kind == "update" and .result == "succeeded" and .environment["git.dirty"] != "true")
            | .environment["git.head"] // ""' "$RUNNER_TEMP/history")
          if [ -z "$commit" ]; then
            echo '::error::The stack was never deployed, or its last update failed or had uncommitted files.' \
              'Deploy a clean checkout of this branch first.'
            exit 1
          fi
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
      - name: Rotate
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          STORE_ACCESS_KEY_ID: ${{ secrets.STORE_ACCESS_KEY_ID }}
          STORE_SECRET_ACCESS_KEY: ${{ secrets.STORE_SECRET_ACCESS_KEY }}
          STORE_ADMIN_TOKEN: ${{ secrets.STORE_ADMIN_TOKEN }}
          DB_USER: ${{ secrets.DB_USER }}
          DB_PASSWORD: ${{ secrets.DB_PASSWORD }}
        run: |
          code=0
          node_modules/.bin/pulumi-cosi status --stack "$STACK" --offline || code=$?
          # 1 means that something is due.
          if [ "$code" -ne 1 ]; then exit "$code"; fi
          node_modules/.bin/pulumi-cosi review --fail-on data-loss,orphaned-data,workload-disrupted \
            -- --stack "$STACK" --save-plan "$RUNNER_TEMP/plan.json" >> "$GITHUB_STEP_SUMMARY"
          # A plan that was saved after a newer deployment would revert it.
          if ! pulumi stack history --stack "$STACK" --json --page-size 50 | cmp -s - "$RUNNER_TEMP/history"; then
            echo '::error::The stack was updated during this run. Run the workflow again.'
            exit 1
          fi
          set -o pipefail
          if pulumi up --stack "$STACK" --yes --skip-preview --plan "$RUNNER_TEMP/plan.json" 2>&1 | tee "$RUNNER_TEMP/up.log"; then
            exit 0
          fi
          # Pulumi also reports an error for each step that the failure has cancelled. Repeat only the real errors.
          echo 'The update failed:'
          awk '/^ ? ?[^ ]/ { resource = /^ / ? $0 "\n" : ""; shown = 0 }
            /^ *error: / { shown = !/none were seen|update failed$/; last = $0; if (shown) { printf "%s", resource; found = 1 } }
            shown { print }
            END { if (!found) print last }' "$RUNNER_TEMP/up.log"
          if grep -qE 'violates plan|not allowed by the plan' "$RUNNER_TEMP/up.log"; then
            echo 'The plan is out of date, for example because a key has become due since it was saved.' \
              'Start a new run of this workflow, which saves a new plan.'
          fi
          exit 1
