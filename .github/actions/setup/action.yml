name: Set up the build environment
description: Installs micromamba and the Rust version that Cargo.toml names. Requires rustup.

inputs:
  components:
    description: Comma-separated rustup components.
    required: true

runs:
  using: composite
  steps:
    - name: Install Rust
      shell: bash
      env:
        COMPONENTS: ${{ inputs.components }}
      run: |
        # The checkout belongs to the runner's user, but the container runs as root.
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        version=$(sed -nE 's/^rust-version = "(.+)"$/\1/p' Cargo.toml)
        rustup toolchain install "${version:?}" --profile minimal --component "$COMPONENTS" --no-self-update
        rustup default "$version"

    # The build uses it to install a prebuilt RocksDB from conda-forge.
    - name: Install micromamba
      uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
