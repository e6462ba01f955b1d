"""`scripts/find-rocksdb`, with stubs in place of RocksDB and the conda tools."""

import shutil
import subprocess

import pytest

from squorum_tests.repository import ROOT

LOCK = '[[package]]\nname = "librocksdb-sys"\nversion = "0.19.0+11.8.1"\n'
UTILITIES = ["bash", "dirname", "flock", "ln", "mkdir", "paste", "realpath", "rm", "sed", "timeout"]
# The fifth argument is the value of --prefix.
CONDA_STUB = """#!/usr/bin/env bash
echo "$*" >>"$HOME/calls"
[[ ! -v CONDA_FAILS ]] || exit 1
mkdir -p "$5/lib"
: >"$5/lib/librocksdb.so.11.8.1"
ln -s librocksdb.so.11.8.1 "$5/lib/librocksdb.so"
"""


@pytest.fixture
def find(tmp_path):
    """Runs the script with a PATH that has no conda tool unless the test adds one."""
    (tmp_path / "Cargo.lock").write_text(LOCK)
    (tmp_path / "bin").mkdir()
    for name in UTILITIES:
        (tmp_path / "bin" / name).symlink_to(shutil.which(name))

    def run(cwd=tmp_path, **variables):
        environment = {"PATH": tmp_path / "bin", "HOME": tmp_path, **variables}
        script = ROOT / "scripts/find-rocksdb"
        return subprocess.run(script, cwd=cwd, env=environment, capture_output=True, text=True)

    return run


def add_conda(tmp_path, name="micromamba"):
    (tmp_path / "bin" / name).touch(0o755)
    (tmp_path / "bin" / name).write_text(CONDA_STUB)


def shared_library(tmp_path, version):
    directory = tmp_path / "lib"
    directory.mkdir()
    (directory / f"librocksdb.so.{version}").touch()
    (directory / "librocksdb.so").symlink_to(f"librocksdb.so.{version}")
    return directory


def test_the_variable_comes_first_and_is_made_absolute(find, tmp_path):
    add_conda(tmp_path)
    directory = shared_library(tmp_path, "11.8.1")
    assert find(ROCKSDB_LIB_DIR="lib").stdout == f"{directory}\n"
    assert not (tmp_path / "calls").exists()


@pytest.mark.parametrize("tool", ["micromamba", "mamba", "conda"])
def test_conda_installs_the_locked_version_once(find, tmp_path, tool):
    add_conda(tmp_path, tool)
    for _ in range(2):
        found = find()
        assert found.stdout == f"{tmp_path}/.cache/squorum/rocksdb-11.8.1/lib\n"
        assert "RocksDB 11.8.1 from conda-forge" in found.stderr
    (call,) = (tmp_path / "calls").read_text().splitlines()
    assert "--channel conda-forge rocksdb=11.8.1=" in call


@pytest.mark.parametrize(
    ("has_conda", "variables", "reason"),
    [
        (False, {}, "not on the PATH"),
        (True, {"CONDA_FAILS": "1"}, "could not be installed"),
        (True, {"ROCKSDB_COMPILE": "1"}, "ROCKSDB_COMPILE is set"),
    ],
)
def test_the_bundled_source_is_the_fallback(find, tmp_path, has_conda, variables, reason):
    if has_conda:
        add_conda(tmp_path)
    found = find(**variables)
    assert (found.returncode, found.stdout) == (0, "")
    assert reason in found.stderr


def test_the_lock_file_is_found_from_a_subdirectory(find, tmp_path):
    assert "RocksDB 11.8.1" in find(cwd=tmp_path / "bin").stderr


def test_another_version_is_rejected(find, tmp_path):
    found = find(ROCKSDB_LIB_DIR=shared_library(tmp_path, "7.8.3"))
    assert found.returncode == 1
    assert "contains RocksDB 7.8.3, but Cargo.lock requires 11.8.1" in found.stderr


def test_a_directory_without_the_library_is_rejected(find, tmp_path):
    found = find(ROCKSDB_LIB_DIR=tmp_path / "missing")
    assert found.returncode == 1
    assert "does not contain librocksdb.so" in found.stderr


def test_a_static_library_is_identified_by_its_header(find, tmp_path):
    (tmp_path / "librocksdb.a").touch()
    variables = {"ROCKSDB_LIB_DIR": tmp_path, "ROCKSDB_STATIC": "1"}
    assert "cannot determine the version" in find(**variables).stderr
    header = tmp_path / "include/rocksdb/version.h"
    header.parent.mkdir(parents=True)
    parts = {"MAJOR": 11, "MINOR": 8, "PATCH": 1}
    header.write_text("".join(f"#define ROCKSDB_{part} {n}\n" for part, n in parts.items()))
    assert find(**variables).stdout == f"{tmp_path}\n"
