"""docs/reference/configuration.md has every setting with its default, and files that can be used."""

import re
import subprocess
import textwrap

import pytest

from squorum_tests.nodes.node import binary
from squorum_tests.programs.documents import INDENT, shown
from squorum_tests.repository import ROOT

PAGE = "docs/reference/configuration.md"
# What `squorum config show` says where the page has words.
IN_WORDS = {"name", "advertise", "memtable-mib", "checkpoint-mib"}


def run(command: str, directory) -> str:
    arguments = [binary("squorum", "SQUORUM_BINARY"), *command.split()[1:]]
    done = subprocess.run(arguments, cwd=directory, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.documented("squorum config show")
def test_settings_and_defaults(tmp_path):
    lines = run(shown(PAGE, "squorum config show"), tmp_path).splitlines()[1:]
    defaults = {key: value for key, value, *_ in map(str.split, lines)}
    rows = re.findall(r"^\| `([a-z-]+)` \| (.*?) \|", (ROOT / PAGE).read_text(), re.MULTILINE)
    listed = {key: value.strip("`").replace("–", "-") for key, value in rows}
    del listed["config"]
    assert listed.keys() == defaults.keys()
    no_flag = {key: "-" if value == "false" else value for key, value in defaults.items()}
    assert {key: no_flag[key] for key in listed if listed[key] != no_flag[key]}.keys() <= IN_WORDS


@pytest.mark.documented("squorum config check")
def test_files(tmp_path):
    lines = rf"(?:^{INDENT}[a-z-]+ = .*\n)+"
    files = re.findall(lines, (ROOT / PAGE).read_text(), re.MULTILINE)
    assert files
    for file in files:
        (tmp_path / "squorum.toml").write_text(textwrap.dedent(file))
        assert "can be used" in run(shown(PAGE, "squorum config check"), tmp_path)
