"""Every planted bug still applies to the current source."""

import sys

import pytest

from squorum_tests.repository import ROOT

sys.path.insert(0, str(ROOT / "scripts/planted_bugs"))

from planting import planted_sources, read_bugs
from suites import SUITES


@pytest.mark.core
@pytest.mark.parametrize("suite", SUITES)
def test_every_bug_applies(suite):
    bugs = read_bugs(SUITES[suite].bugs)
    assert bugs
    sources = planted_sources(bugs)
    for bug in bugs:
        assert f'"{bug.name}"' in sources[bug.path]
