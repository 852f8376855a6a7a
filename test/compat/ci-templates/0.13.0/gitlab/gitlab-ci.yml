# Save this file as .gitlab-ci.yml. It reviews each merge request. After a merge, it saves a plan and applies exactly that
# plan when someone starts the last job. A pipeline schedule on the default branch rotates the keys that are due.
stages: [plan, apply]
variables:
  STACK: prod
  ALLOW:
    value: ""
    description: The line that a failed job "plan" printed, starting with "Allow:"
default:
  image: { name: "pulumi/pulumi-nodejs-26:3.281.0", entrypoint: [""] }
  before_script: [npm ci]

# A k8s.Provider records the path in KUBECONFIG, and a plan with another path does not apply. So the job gets its own
# home folder, with this kubeconfig and links to everything else in the runner's.
.kubeconfig: &kubeconfig
  - |
    if [ -f "$KUBECONFIG" ]; then
      home=$(mktemp -d)
      mkdir "$home/.kube"
      find "$HOME/" -mindepth 1 -maxdepth 1 ! -name .kube -exec ln -s {} "$home" \;
      ln -s "$(realpath "$KUBECONFIG")" "$home/.kube/config"
      export HOME="$home"
      unset KUBECONFIG
    fi

# Applies the plan in the file "$plan". This is the last step of a job.
.update: &update
  - |
    log=$(mktemp)
    { pulumi up --stack "$STACK" --yes --skip-preview --plan "$plan" 2>&1 && touch "$log.ok"; } | tee "$log" || true
    if [ -f "$log.ok" ]; then exit 0; fi
    # Pulumi also reports an error for each step that the failure has cancelled. Repeat only the real errors.
    echo 'The update failed:'
    awk '/^ ? ?[^ ]/ { resource = /^ / ? $0 "\n" : ""; shown = 0 }
      /^ *error: / { shown = !/none were seen|update failed$/; last = $0; if (shown) { printf "%s", resource; found = 1 } }
      shown { print }
      END { if (!found) print last }' "$log"
    if grep -qE 'violates plan|not allowed by the plan' "$log"; then
      echo 'The plan is out of date, for example because a key has become due since it was saved.' \
        'Run a new pipeline, which saves a new plan.'
    fi
    exit 1

# A helm.v4.Chart needs the API server even in a preview. Set the file variable KUBECONFIG_REVIEW to the kubeconfig of an
# account that cannot read Secrets.
review:
  stage: plan
  rules: [{ if: $CI_PIPELINE_SOURCE == "merge_request_event" }]
  variables: { GIT_DEPTH: "0" }
  before_script:
    # Fail instead of skipping, so that no merge request passes without a review.
    - |
      if [ "$CI_MERGE_REQUEST_SOURCE_PROJECT_ID" != "$CI_MERGE_REQUEST_PROJECT_ID" ]; then
        echo 'A merge request from a fork must not get the secrets of this project, so it cannot be previewed.' \
          'Read it, then push its commits to a new branch of this project and open a merge request from there.'
        exit 1
      fi
    # GitLab checks out only the source branch. If that branch or its target is older than a deployed bucket, the preview
    # would delete the bucket. So the job merges the target and the default branch, and never pushes the result.
    - |
      merge() {
        git fetch --quiet origin "refs/heads/$1" || exit 1
        git -c user.name=review -c user.email=review@example.invalid merge --quiet --no-edit FETCH_HEAD
      }
      if ! merge "$CI_MERGE_REQUEST_TARGET_BRANCH_NAME"; then
        echo "This branch cannot be merged with $CI_MERGE_REQUEST_TARGET_BRANCH_NAME, so it was not reviewed." \
          'Resolve the conflicts that are listed above, and push again.'
        exit 1
      fi
      if ! merge "$CI_DEFAULT_BRANCH"; then
        git reset --quiet --hard
        echo "This branch cannot be merged with $CI_DEFAULT_BRANCH, so the review may report newer buckets as deleted."
      fi
    - npm ci
  script:
    - if [ -n "$KUBECONFIG_REVIEW" ]; then export KUBECONFIG="$KUBECONFIG_REVIEW"; fi
    - *kubeconfig
    - description=$(mktemp) && printf '%s\n' "$CI_MERGE_REQUEST_DESCRIPTION" > "$description"
    - >-
      node_modules/.bin/pulumi-cosi review --fail-on data-loss,orphaned-data,workload-disrupted,access-widening
      --description "$description" -- --stack "$STACK"

plan:
  stage: plan
  rules: [{ if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE != "schedule" }]
  script:
    - if [ -n "$KUBECONFIG_REVIEW" ]; then export KUBECONFIG="$KUBECONFIG_REVIEW"; fi
    - *kubeconfig
    - line=$(mktemp) && printf '%s\n' "$ALLOW" > "$line"
    - >-
      node_modules/.bin/pulumi-cosi review --fail-on data-loss,workload-disrupted
      --description "$line" -- --stack "$STACK" --save-plan plan.json
  artifacts: { paths: [plan.json], expire_in: 1 day }

apply:
  stage: apply
  rules: [{ if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE != "schedule", when: manual }]
  environment: prod
  resource_group: prod
  script:
    - *kubeconfig
    # Outside the checkout, so that Pulumi records the update as that of a clean commit.
    - plan=$(mktemp) && mv plan.json "$plan"
    - *update

# Deploys the commit of the last successful update again, so it never applies a merge that awaits approval.
rotate:
  stage: apply
  rules: [{ if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE == "schedule" }]
  environment: prod-rotate
  resource_group: prod
  variables: { GIT_DEPTH: "0" }
  before_script: []
  script:
    - |
      commit=$(pulumi stack history --stack "$STACK" --json --page-size 50 | node -p '
        const history = JSON.parse(fs.readFileSync(0, "utf8"));
        const { kind, result, environment = {} } = history.find((one) => !/^(refresh|rename)$/.test(one.kind)) ?? {};
        kind === "update" && result === "succeeded" && environment["git.dirty"] !== "true" && environment["git.head"] || ""')
      if [ -z "$commit" ]; then
        echo 'The stack was never deployed, or its last update failed or had uncommitted files.' \
          'Deploy a clean checkout of this branch first.'
        exit 1
      fi
      # The program runs with this environment's variables, so it must have been merged.
      if ! git merge-base --is-ancestor -- "$commit" HEAD; then
        echo 'The last update did not deploy a commit of this branch. Deploy the branch first.'
        exit 1
      fi
    - git checkout --quiet --detach "$commit"
    - npm ci
    - *kubeconfig
    # 1 means that something is due.
    - |
      code=0
      node_modules/.bin/pulumi-cosi status --stack "$STACK" --offline || code=$?
      if [ "$code" -ne 1 ]; then exit "$code"; fi
    - plan=$(mktemp)
    - >-
      node_modules/.bin/pulumi-cosi review --fail-on data-loss,orphaned-data,workload-disrupted
      -- --stack "$STACK" --save-plan "$plan"
    - *update
