"""Every fact on SNS has a test that names it, or a reason why it is not imitated."""

import tomllib

from squorum_tests.marks import marked
from squorum_tests.parity.facts import TESTS

TABLE = tomllib.loads((TESTS.parent / "squorum_tests/parity/sns_facts.toml").read_text())


def facts(texts) -> set[str]:
    found = set()
    for name in " ".join(texts).split():
        section, rows = name.split(".")
        ends = [int(row) for row in rows.split("-")]
        found |= {f"{section}.{row}" for row in range(ends[0], ends[-1] + 1)}
    return found


def test_every_fact_is_tested_or_not_imitated():
    known = facts(f"{n}.1-{section['facts']}" for n, section in enumerate(TABLE["sections"], 1))
    tested = facts(text for path in TESTS.rglob("test_*.py") for _, (text,) in marked(path, "sns"))
    assert tested == known - facts(row["facts"] for row in TABLE["not_imitated"])
