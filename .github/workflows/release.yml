name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  # Only this job runs the code of dependencies, so it may not write anything. It restores no cache.
  tarball:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    permissions:
      contents: read
    container:
      image: node:26-bookworm
      # --init reaps the processes that the kill tests leave without a parent.
      # --privileged allows the namespaces and mounts of the drivers' isolation tests.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Check the version and extract the release notes
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version."
            exit 1
          fi
          mkdir /tmp/release
          awk -v version="$version" '/^## / { found = $2 == version; next } found' CHANGELOG.md > /tmp/release/notes.md
          if ! grep -q . /tmp/release/notes.md; then
            echo "::error::CHANGELOG.md has no section for $version."
            exit 1
          fi
      - name: Prepare the container
        # The checkout belongs to another user, and actions/checkout trusts it only for its own commands.
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends iproute2 jq python3-venv
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - run: npm pack --pack-destination /tmp/release
      - name: Test the source and the tarball
        run: PULUMI_COSI_TEST_TARBALL="/tmp/release/pulumi-cosi-${GITHUB_REF_NAME#v}.tgz" .ci/run
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: /tmp/release
          if-no-files-found: error

  github:
    needs: tarball
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - name: Attach the tarball to the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          if gh release view "$GITHUB_REF_NAME" > /dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" ./*.tgz
          else
            gh release create "$GITHUB_REF_NAME" ./*.tgz --verify-tag --notes-file notes.md
          fi

  npm:
    if: vars.PUBLISH_TO_NPM == 'true'
    needs: github
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: npm
    permissions:
      # For trusted publishing and the provenance statement.
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm publish ./*.tgz --provenance --access public
