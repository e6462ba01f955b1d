"""Follows README.md in a fresh clone with nothing built, and checks that the first message arrives and
that no message is lost when a node is killed. This test runs only in the long tier."""

import json
import subprocess

import pytest

from squorum_tests.repository import ROOT

SECONDS_MAX = 9_000


@pytest.mark.timeout(SECONDS_MAX)
@pytest.mark.long("compiles everything; test_commands.py has the short form")
def test_followed_to_the_letter():
    followed = subprocess.run(
        [ROOT / "scripts/follow-readme"], stdout=subprocess.PIPE, text=True, timeout=SECONDS_MAX
    )
    print(followed.stdout)
    assert followed.returncode == 0
    figures = json.loads(followed.stdout.splitlines()[-1])
    assert figures["seconds_to_first_message"] > 0
    assert figures["none_lost"]
