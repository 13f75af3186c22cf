# SPDX-License-Identifier: BSD-2-Clause
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      # Debian 12 with git. The tests make namespaces, and boot systems on overlays, which cannot
      # be in the container's own overlay.
      image: buildpack-deps:bookworm-scm
      options: --privileged --init
      volumes: [/var/cache/dht-boot, /var/tmp, /tmp]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the last release is built from the history
          persist-credentials: false
      - run: .ci/run
        env: # The tree belongs to the runner's user, so git would refuse to read it as root.
          GIT_CONFIG_COUNT: 1
          GIT_CONFIG_KEY_0: safe.directory
          GIT_CONFIG_VALUE_0: '*'
