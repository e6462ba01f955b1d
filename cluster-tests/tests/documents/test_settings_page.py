"""Checks the defaults and the example files in docs/reference/configuration.md."""

import re
import textwrap

import pytest

from squorum_tests.nodes.commands import run_as_user
from squorum_tests.nodes.node import CLUSTER_SECRET
from squorum_tests.programs.documents import blocks, shown
from squorum_tests.repository import ROOT

PAGE = "docs/reference/configuration.md"
TEXT = (ROOT / PAGE).read_text()
# Settings whose default the page describes in words, because it depends on the machine or on
# another setting.
IN_WORDS = {"name", "advertise", "memtable-mib", "checkpoint-mib", "max-metadata-mib-per-account"}
IN_WORDS |= {"replication-factor", "require-tls"}
# The ways in which the page says that a setting is unset. `squorum config show` prints "-".
UNSET = {"", "unlimited", "all regions"}


def run_documented(beginning: str, directory) -> str:
    """Runs the page's only command that starts with `beginning` and returns its output."""
    done = run_as_user(directory, *shown(PAGE, beginning).split()[1:])
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.documented("squorum config show")
def test_settings_and_defaults(tmp_path):
    lines = run_documented("squorum config show", tmp_path).splitlines()[1:]
    defaults = {key: value for key, value, *_ in map(str.split, lines)}
    # The page gives no default for a switch.
    for switch in re.findall(r"^- `--([a-z-]+)` ", TEXT, re.MULTILINE):
        assert defaults[switch] == "false"
        defaults[switch] = "-"
    item = r"^- `--([a-z-]+).*?` \(`SQUORUM_\w+`\): .*?(?: Default: (.*)\.)?$"
    items = re.findall(item, TEXT, re.MULTILINE)
    listed = {key: "-" if value in UNSET else value.strip("`") for key, value in items}
    del listed["config"]
    assert listed.keys() == defaults.keys()
    assert {key for key in listed if listed[key] != defaults[key]} <= IN_WORDS


@pytest.mark.documented("squorum config check")
def test_files(tmp_path):
    files = blocks(PAGE, "toml")
    assert files
    (secret := tmp_path / "cluster-secret").touch(0o600)
    secret.write_text(CLUSTER_SECRET)
    indented = re.findall(r"(?:^    [a-z-]+ = .*\n)+", TEXT, re.MULTILINE)
    for file in [*files, *map(textwrap.dedent, indented)]:
        (tmp_path / "squorum.toml").write_text(file.replace("/etc/squorum", str(tmp_path)))
        assert "is valid" in run_documented("squorum config check", tmp_path)
