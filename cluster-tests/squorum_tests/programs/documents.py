"""Reads the code blocks and commands of the project's Markdown pages.

Commands are in fenced blocks with the language `sh`, and their output in blocks with the language
`text`. This module uses only the standard library, because scripts/follow-readme imports it.
"""

import re
import textwrap
from dataclasses import dataclass

from squorum_tests.repository import ROOT

FENCE = re.compile(r"^( *)```(\w*)\n(.*?)^\1```$", re.MULTILINE | re.DOTALL)
HERE_DOCUMENT = re.compile(r"<<-?\s*['\"]?(\w+)")


@dataclass(frozen=True)
class Block:
    language: str
    text: str


def fenced(markdown: str) -> list[Block]:
    return [Block(found[2], textwrap.dedent(found[3])) for found in FENCE.finditer(markdown)]


def blocks(document: str, language: str) -> list[str]:
    """Returns the blocks in one language. `document` is relative to the repository's root."""
    found = fenced((ROOT / document).read_text())
    return [block.text for block in found if block.language == language]


def commands(document: str) -> list[str]:
    """Returns every command of a page, in order."""
    return [command for block in blocks(document, "sh") for command in split_commands(block)]


def split_commands(script: str) -> list[str]:
    """Joins continued lines, and keeps a here-document or a quoted text with its command."""
    found = []
    lines = iter(re.sub(r" *\\\n *", " ", script).splitlines())
    for line in lines:
        command = line.strip()
        if not command or command.startswith("#"):
            continue
        if delimiter := HERE_DOCUMENT.search(command):
            while not command.endswith(f"\n{delimiter[1]}"):
                command += f"\n{next(lines)}"
        else:
            while command.partition(" # ")[0].count("'") % 2:
                command += f"\n{next(lines)}"
        found.append(command)
    return found


def shown(document: str, beginning: str) -> str:
    """Returns the only command of a page that starts with `beginning`."""
    found = {command for command in commands(document) if command.startswith(beginning)}
    assert len(found) == 1, f"{document} shows {found} for {beginning!r}"
    return found.pop()
