# SPDX-License-Identifier: BSD-2-Clause
# Publishes a tag. "Making a release" in doc/hacking/how-to.md says what to set up for it.
# No job has both the OpenPGP key and the permission to write, and the tests have neither.
name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
concurrency: release
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container: # ci.yml explains this container.
      image: buildpack-deps:bookworm-scm
      options: --privileged --init
      volumes: [/var/tmp, /tmp]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: .ci/release check "$GITHUB_REF_NAME"
      - run: apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq dist-upgrade
      - run: ./check

  # It takes no file from the tests. The packages are reproducible, so it builds the same ones.
  package:
    needs: check
    runs-on: ubuntu-latest
    timeout-minutes: 60
    environment: release
    permissions:
      contents: read
      pages: read
    container: buildpack-deps:bookworm-scm
    outputs:
      site: site-${{ github.run_attempt }}
    steps:
      - uses: actions/configure-pages@v6 # finds the address of the site
        id: pages
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The archive and the rpm carry this container's libraries, and the image may be weeks old.
      - run: apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq dist-upgrade
      - run: .ci/release package "$GITHUB_REF_NAME" build-release
        env:
          DHT_APT_SECRET: ${{ secrets.DHT_APT_SECRET }}
          DHT_SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}
          DHT_GIT_URL: ${{ github.server_url }}/${{ github.repository }}.git
          DHT_RELEASE_URL: ${{ github.server_url }}/${{ github.repository }}/releases/tag/${{ github.ref_name }}
          DHT_APT_URL: ${{ steps.pages.outputs.base_url }}/apt
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: |
            build-release/files
            build-release/notes.md
          if-no-files-found: error
          overwrite: true # if this job is repeated
          retention-days: 30 # as long as GitHub lets a job be repeated
      - uses: actions/upload-pages-artifact@v5
        with:
          name: site-${{ github.run_attempt }} # deploy-pages refuses two artifacts of one name
          path: build-release/site
          retention-days: 30

  publish:
    needs: package
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: github-pages
    permissions:
      contents: write
      pages: write
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: build-release
      - run: .ci/release attach "$GITHUB_REF_NAME" build-release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
      - uses: actions/deploy-pages@v5
        with:
          artifact_name: ${{ needs.package.outputs.site }}
