name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  # Uses no cache, so that the packages do not depend on the output of other workflow runs.
  package:
    name: Build the packages
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    # A binary built on the runner itself would require a newer glibc than the packages declare.
    container: rust:1-bookworm
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false

      - name: Check that the tag matches Cargo.toml
        run: |
          version=$(python3 -c 'import tomllib; print(tomllib.load(open("Cargo.toml", "rb"))["workspace"]["package"]["version"])')
          if [[ $GITHUB_REF_NAME != "v$version" ]]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but the version in Cargo.toml is $version."
            exit 1
          fi

      # llvm-tools provides an llvm-profdata that matches the compiler's LLVM version.
      - uses: ./.github/actions/setup
        with:
          components: llvm-tools

      - name: Install the standard library for aarch64
        run: rustup target add aarch64-unknown-linux-gnu

      - name: Build the packages
        run: |
          make package
          mv dist/aarch64/* dist/
          rmdir dist/aarch64

      # Debian 12 has glibc 2.36, one version more than the packages declare.
      - name: Check that the binaries need at most glibc 2.35
        run: |
          for machine in x86_64 aarch64; do
            tar --extract --file dist/squorum-*-linux-"$machine".tar.gz --directory "$RUNNER_TEMP" --strip-components 1
            needed=$(readelf --version-info "$RUNNER_TEMP/squorum" | grep -oP 'GLIBC_\K[0-9.]+' | sort --version-sort | tail -n 1)
            if dpkg --compare-versions "$needed" gt 2.35; then
              echo "::error::The binary for $machine needs glibc $needed."
              exit 1
            fi
          done

      - name: Write the checksums
        working-directory: dist
        run: sha256sum squorum* >SHA256SUMS

      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: dist/
          if-no-files-found: error

  # A separate job, so that the build never has a token with write access.
  draft:
    name: Create the draft release
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: packages
          path: dist

      - name: Verify the checksums
        working-directory: dist
        run: sha256sum --check SHA256SUMS

      - name: Create the draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag \
            --title "Squorum ${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
