name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      # The tests compare with the versions of Pacemaker and its tools in Debian 12.
      image: debian:12
      # The lab needs namespaces and mounts.
      options: --privileged --init
    steps:
      - name: Install git and make
        run: apt-get update -qq && apt-get install -qq -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the compatibility checks read earlier commits
          persist-credentials: false
      - name: Run the tests and the linters
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
