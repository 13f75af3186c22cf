# SPDX-License-Identifier: BSD-2-Clause
# The groups of ./check that CI leaves out. `containers` is not here, because it needs cgroup v1.
name: Weekly
on:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        group: [core, hunt, sharing, system, packages, builds]
    runs-on: ubuntu-latest
    timeout-minutes: 300
    container: # ci.yml explains this container, and the variables for git.
      image: buildpack-deps:bookworm-scm
      options: --privileged --init
      volumes: [/var/cache/dht-boot, /var/tmp, /tmp]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # earlier releases are built from the history
          persist-credentials: false
      - run: ./check "$GROUP"
        env:
          GROUP: ${{ matrix.group }}
          DHT_NOT_IDLE: 'yes'
          GIT_CONFIG_COUNT: 1
          GIT_CONFIG_KEY_0: safe.directory
          GIT_CONFIG_VALUE_0: '*'
