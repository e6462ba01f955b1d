"""Tables of facts that are numbered SECTION.ROW and stated by the tests that name them."""

import tomllib
from collections.abc import Iterable
from pathlib import Path

from squorum_tests.marks import marked

from .facts import TESTS


def expand(texts: Iterable[str]) -> set[str]:
    """Expands lists such as "4.7 4.9-11" to single facts."""
    found = set()
    for name in " ".join(texts).split():
        section, rows = name.split(".")
        ends = [int(row) for row in rows.split("-")]
        found |= {f"{section}.{row}" for row in range(ends[0], ends[-1] + 1)}
    return found


def facts_that_need_a_test(file: str) -> set[str]:
    """Returns the facts of a table in this directory, except those that it excludes with a reason."""
    table = tomllib.loads(Path(__file__).with_name(file).read_text())
    known = expand(f"{n}.1-{section['facts']}" for n, section in enumerate(table["sections"], 1))
    return known - expand(row["facts"] for row in table["not_imitated"] if row["reason"])


def facts_named_by(mark: str) -> set[str]:
    return expand(text for path in TESTS.rglob("test_*.py") for _, (text,) in marked(path, mark))
