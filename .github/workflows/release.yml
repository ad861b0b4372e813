# Builds the packages of a tag, and attaches them to a draft release, which a maintainer then publishes.
# This workflow has never run. test/product/workflows checks it with actionlint.
name: Release

on:
  push:
    tags: ['v*']

permissions: {}

concurrency:
  group: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  # The build runs code from npm and conda-forge, so it gets no token that can write.
  build:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 300
    permissions:
      contents: read
    steps:
      # The binary links Debian's libraries statically, so they need their security fixes first.
      # Without git, the checkout would be an archive, and the binary would not know its commit.
      - name: Prepare Debian
        env:
          DEBIAN_FRONTEND: noninteractive
        run: |
          apt-get update -qq
          apt-get upgrade -y -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v7
        with:
          persist-credentials: false

      - name: Compare the tag with the version
        run: |
          fail() { echo "$1" >&2; exit 1; }
          version=$(sed -n 's/^project(rainstorm VERSION \([0-9.]*\) .*/\1/p' CMakeLists.txt)
          [[ $GITHUB_REF_NAME == "v$version" ]] || fail "The tag must be v$version, as CMakeLists.txt has that version."
          for field in version appVersion; do
            grep -qxF "$field: $version" packaging/helm/rainstorm/Chart.yaml || fail "The Helm chart's $field is not $version."
          done
          grep -qxF "## $version" CHANGELOG.md || fail "CHANGELOG.md lacks the exact heading '## $version'."

      # ./dev installs GCC, CMake, Python and Node.js with it.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none

      - name: Build the packages
        env:
          LANG: C.UTF-8
        run: ./dev package

      - name: Write the checksums
        working-directory: build/packages
        run: sha256sum -- *.deb *.tar.gz *.whl *.oci.tar >SHA256SUMS

      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: build/packages/
          if-no-files-found: error
          retention-days: 7

  draft:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: packages

      - name: Create the draft release
        working-directory: packages
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          changelog="$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md"
          gh release create "$GITHUB_REF_NAME" ./* --draft --verify-tag --title "RainStorm ${GITHUB_REF_NAME#v}" \
            --notes "The [changelog]($changelog) lists the changes. SHA256SUMS has the checksums of the packages."
