# Saves and reviews a plan after each merge, then applies exactly that plan. If the environment has required reviewers,
# they approve it first. A plan that loses data or disrupts a workload fails, unless a manual run accepts that.
# The driver is remote, so the runner needs no store credentials. Omit the Driver's `endpoint` to use COSI_ENDPOINT
# (dns:///host:port), and point `tls.caFile`, `tls.certFile` and `tls.keyFile` at the files in certificates/.
name: up
on:
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      allow:
        description: The line that a failed review printed, starting with "Allow:"
        type: string
permissions: {}
# GitHub keeps one waiting run per group. With the ref in its name, a run on another branch cannot cancel a deployment.
concurrency:
  group: up-prod-${{ github.ref }}
jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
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
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: pulumi/actions@v7
        with: { pulumi-version: ^3.281.0 }
      - name: Install
        run: npm ci
      # A helm.v4.Chart needs the API server even in a preview. Use an account that cannot read Secrets.
      - name: Kubeconfig
        env:
          TEXT: ${{ secrets.KUBECONFIG_REVIEW }}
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
      - name: Plan
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          LINE: ${{ inputs.allow }}
        run: |
          set -o pipefail
          printf '%s\n' "$LINE" > "$RUNNER_TEMP/line"
          node_modules/.bin/pulumi-cosi review --fail-on data-loss,workload-disrupted --description "$RUNNER_TEMP/line" \
            -- --stack "$STACK" --save-plan "$RUNNER_TEMP/plan.json" | tee -a "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        with:
          name: plan
          path: ${{ runner.temp }}/plan.json
          retention-days: 1
  apply:
    needs: plan
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # Limit this environment to the default branch. Its reviewers find the review in the summary of the plan job.
    environment: prod
    permissions:
      contents: read
    env:
      STACK: prod
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: pulumi/actions@v7
        with: { pulumi-version: ^3.281.0 }
      # Outside the checkout, so that Pulumi records the update as that of a clean commit.
      - uses: actions/download-artifact@v8
        with:
          name: plan
          path: ${{ runner.temp }}
      - name: Install
        run: npm ci
      - name: Certificates
        env:
          CA: ${{ secrets.COSI_CA }}
          CERT: ${{ secrets.COSI_CLIENT_CERT }}
          KEY: ${{ secrets.COSI_CLIENT_KEY }}
        run: |
          umask 077
          mkdir -p certificates
          echo '*' > certificates/.gitignore
          printf '%s\n' "$CA" > certificates/ca.pem
          printf '%s\n' "$CERT" > certificates/client.pem
          printf '%s\n' "$KEY" > certificates/client.key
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
      - name: Up
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          COSI_ENDPOINT: ${{ vars.COSI_ENDPOINT }}
        run: |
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
