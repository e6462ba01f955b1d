"""Replaces the tables of a Markdown page and leaves its text unchanged."""

import re
from collections.abc import Iterable, Mapping, Sequence

TABLE = re.compile(r"(?:^\|.*\n)+", re.MULTILINE)


def table(head: Sequence[str], rows: Iterable[Sequence]) -> str:
    def line(cells: Sequence) -> str:
        texts = (str(cell).replace("|", "\\|").replace("\n", "⏎") for cell in cells)
        return f"| {' | '.join(texts)} |\n"

    return "".join([line(head), f"|{'---|' * len(head)}\n", *map(line, rows)])


def fill(page: str, tables: Mapping[str, Sequence[str]]) -> str:
    """Replaces the tables in each section whose second-level heading is a key of `tables`."""
    for heading, replacements in tables.items():
        section = re.search(rf"(?ms)^## {re.escape(heading)}\n(.*?)(?=^## |\Z)", page)
        texts = TABLE.split(section[1]) if section else []
        if len(texts) != len(replacements) + 1:
            raise ValueError(f"expected {len(replacements)} tables under the heading {heading!r}")
        filled = "".join(text + new for text, new in zip(texts, [*replacements, ""], strict=True))
        page = page[: section.start(1)] + filled + page[section.end(1) :]
    return page
