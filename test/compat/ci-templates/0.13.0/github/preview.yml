# Reviews each pull request and keeps one comment up to date. It needs no store credentials.
name: preview
on:
  pull_request:
    # The description can accept findings, so an edit repeats the review.
    types: [opened, edited, synchronize, reopened]
  merge_group:
permissions: {}
concurrency:
  # Each entry of a merge queue has its own ref, so that entries do not cancel each other.
  group: preview-${{ github.event.pull_request.number || github.ref }}
  cancel-in-progress: true
jobs:
  preview:
    # A merge queue waits for every required check. Its pull requests have passed the review already, so the job is
    # skipped there, which GitHub counts as a pass.
    if: github.event_name != 'merge_group'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      pull-requests: write
    env:
      STACK: prod
    steps:
      # Fail instead of skipping, because a skipped job satisfies a required check.
      - name: Secrets
        if: github.event.pull_request.head.repo.full_name != github.repository || github.secret_source == 'Dependabot'
        run: |
          echo '::error::A pull request from a fork or from Dependabot gets no secrets, so it cannot be previewed.' \
            'Read it, then push its commits to a new branch of this repository and open a pull request from there.'
          exit 1
      - uses: actions/checkout@v7
        with:
          fetch-depth: ${{ github.base_ref == github.event.repository.default_branch && 1 || 0 }}
          persist-credentials: false
      # A branch that is older than a deployed bucket would delete it in the preview. This merge is never pushed.
      - name: Merge
        if: github.base_ref != github.event.repository.default_branch
        env:
          BRANCH: ${{ github.event.repository.default_branch }}
        run: |
          if ! git -c user.name=review -c user.email=review@example.invalid merge --quiet --no-edit "origin/$BRANCH"; then
            git reset --quiet --hard
            echo "::warning::This branch cannot be merged with $BRANCH, so the review may report newer buckets as deleted."
          fi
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
      - name: Review
        id: review
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          DESCRIPTION: ${{ github.event.pull_request.body }}
        run: |
          printf '%s\n' "$DESCRIPTION" > "$RUNNER_TEMP/description"
          code=0
          node_modules/.bin/pulumi-cosi review --fail-on data-loss,orphaned-data,workload-disrupted,access-widening \
            --description "$RUNNER_TEMP/description" -- --stack "$STACK" > review.md 2> review.err || code=$?
          # Node.js also exits with 1 if the command crashes.
          if [ ! -s review.md ]; then code=3; echo 'The review failed:' > review.md; fi
          if [ "$code" -ne 0 ]; then { echo; sed 's/^/    /' review.err; } >> review.md; fi
          tee -a "$GITHUB_STEP_SUMMARY" < review.md
          echo "code=$code" >> "$GITHUB_OUTPUT"
      - name: Comment
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.pull_request.number }}
          COMMIT: ${{ github.event.pull_request.head.sha }}
        run: |
          marker='<!-- pulumi-cosi review -->'
          {
            echo "$marker"
            # Comments are limited to 65,536 characters.
            if [ "$(wc -c < review.md)" -le 64000 ]; then
              cat review.md
              echo
            else
              # Keep the line that accepts the findings. Each finding is one line, most severe first.
              LC_ALL=C awk '/^Allow: / && length($0) < 62000' review.md > allow.txt
              LC_ALL=C awk -v size="$(wc -c < allow.txt)" \
                '(size += length($0) + 1) > 64000 || /^```/ { exit } { print }' review.md
              if [ -s allow.txt ]; then
                printf '\nTo accept all failing findings, make this the first line of the description:\n\n'
                printf '```text\n%s\n```\n' "$(cat allow.txt)"
              fi
              printf '\n**Truncated: the full review is in the summary of the run.**\n'
            fi
            echo "Commit $COMMIT, [run]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID)"
          } > comment.md
          comments="repos/$GITHUB_REPOSITORY/issues/$NUMBER/comments"
          ours=".user.login == \"github-actions[bot]\" and (.body | startswith(\"$marker\"))"
          ids=$(gh api "$comments" --paginate --jq ".[] | select($ours) | .id")
          id=${ids%%$'\n'*}
          if [ -n "$id" ]; then
            gh api --silent --method PATCH "repos/$GITHUB_REPOSITORY/issues/comments/$id" -F body=@comment.md
          else
            gh api --silent "$comments" -F body=@comment.md
          fi
      - name: Verdict
        env:
          CODE: ${{ steps.review.outputs.code }}
        run: exit "$CODE"
