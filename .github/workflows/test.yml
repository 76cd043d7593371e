name: Test

on:
  push:
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    container:
      image: node:26-bookworm
      # The tests create namespaces, cgroups and overlay mounts. An overlay cannot be written to the container's own overlay.
      options: --privileged --init --cgroupns=host
      volumes:
        - /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The nightly run looks for changes of the graders.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Let the tests run clusters without root
        run: echo 0 > /proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - name: Gate
        if: github.event_name == 'push' || github.event_name == 'pull_request'
        timeout-minutes: 30
        run: bash .ci/run
      - name: Full run
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: bash .ci/run --full
      - name: Mutants of the graders that changed
        if: ${{ !cancelled() && (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') }}
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          npm run test:full -- mutants --since "$(git rev-list -1 --first-parent --before='2 days ago' HEAD)"
      - name: Record the coverage by folder
        if: ${{ !cancelled() && hashFiles('coverage/by-folder.md') != '' }}
        run: cat coverage/by-folder.md >> "$GITHUB_STEP_SUMMARY"

  quick:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
        node: [20, 26]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm test
      - name: Start and stop a cluster with default settings
        shell: bash
        run: |
          node dist/src/cli/main.js up --detach
          node dist/src/cli/main.js status --check
          node dist/src/cli/main.js down
