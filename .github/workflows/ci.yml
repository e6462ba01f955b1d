name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  ci:
    name: Verify and test
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The tests use Debian 12's boto3 and AWS CLI packages, so they cannot run on the runner itself.
    # They need root privileges for network namespaces, loop devices and a Docker engine.
    container:
      image: rust:1-bookworm
      options: --privileged --init --cgroupns=host
      volumes:
        # Makes loop devices visible that are created after the container starts.
        - /dev:/dev
        # Docker's storage driver does not work on top of the container's overlay file system.
        - /var/lib/docker
    steps:
      - uses: actions/checkout@v6
        with:
          # scripts/install-released builds earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false

      - uses: ./.github/actions/setup
        with:
          components: clippy,rustfmt

      # The tests connect to published ports on localhost, so they must start their own engine.
      - name: Detach from the runner's Docker engine
        run: |
          if mountpoint --quiet /var/run/docker.sock; then
            umount /var/run/docker.sock
            rm /var/run/docker.sock
          fi

      - name: Install zstd for the cache
        run: scripts/install-packages zstd

      - name: Restore the cache
        id: cache
        uses: actions/cache/restore@v5
        with:
          path: |
            ~/.cache/squorum
            /usr/local/cargo/registry
          key: bookworm-${{ runner.arch }}-${{ hashFiles('Cargo.toml', '**/Cargo.lock', '**/requirements*.txt', 'cluster-tests/released/releases.txt', 'scripts/cargo', 'scripts/cxx-wrapper', 'scripts/install-*') }}
          restore-keys: bookworm-${{ runner.arch }}-

      # Without these binaries, .ci/run skips the rolling upgrades. The cache usually has them.
      - name: Install the released versions
        run: scripts/install-build-tools && scripts/install-released

      - run: .ci/run

      # Pull requests can read the cache of main. Saving their own would evict it.
      - name: Save the cache
        if: github.ref == 'refs/heads/main' && steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: |
            ~/.cache/squorum
            /usr/local/cargo/registry
          key: ${{ steps.cache.outputs.cache-primary-key }}
