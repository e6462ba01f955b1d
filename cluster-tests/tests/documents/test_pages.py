"""Checks that apply to every Markdown page: links, code blocks and the flags of commands."""

import ast
import json
import re
import shlex
import subprocess
import tomllib
from functools import cache
from urllib.parse import unquote

import pytest
from markdown_it import MarkdownIt

from squorum_tests.nodes.node import binary
from squorum_tests.programs.documents import blocks, commands
from squorum_tests.repository import ROOT

pytestmark = pytest.mark.core

PAGES = sorted(
    str(path.relative_to(ROOT))
    for pattern in (
        "*.md",
        "docs/**/*.md",
        "examples/**/README.md",
        "scripts/*/README.md",
        "cluster-tests/README.md",
        "cluster-tests/released/README.md",
    )
    for path in ROOT.glob(pattern)
)
SYNTAX = {"python": ast.parse, "json": json.loads, "toml": tomllib.loads}


@cache
def tokens(page):
    return MarkdownIt("commonmark").enable("table").parse((ROOT / page).read_text())


def anchors(page):
    """Returns the anchors that GitHub generates for the headings of a page."""
    found = []
    for opening, heading in zip(tokens(page), tokens(page)[1:], strict=False):
        if opening.type == "heading_open":
            title = "".join(child.content for child in heading.children)
            anchor = base = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
            count = 0
            while anchor in found:
                count += 1
                anchor = f"{base}-{count}"
            found.append(anchor)
    return found


def links(page):
    """Returns the target file and the anchor of every link within the repository."""
    for token in tokens(page):
        for child in token.children or []:
            target = child.attrGet("href") or child.attrGet("src")
            if target and not re.match(r"\w+:", target):
                path, _, anchor = unquote(target).partition("#")
                yield ((ROOT / page).parent / path).resolve() if path else ROOT / page, anchor


def test_links_lead_to_existing_files_and_headings():
    broken = [
        f"{page}: {target}#{anchor}"
        for page in PAGES
        for target, anchor in links(page)
        if not target.exists() or (anchor and anchor not in anchors(target))
    ]
    assert broken == []


def test_the_index_lists_every_page():
    listed = {target for target, _ in links("docs/README.md")}
    pages = [page for page in ROOT.glob("docs/*/*.md") if "." not in page.stem]
    assert [page for page in pages if page not in listed] == []


def test_paths_in_the_text_exist():
    path = re.compile(r"(crates|docs|scripts|proto|examples|packages|cluster-tests)/[\w./-]+")
    missing = [
        f"{page}: {child.content}"
        for page in PAGES
        if page != "CHANGELOG.md"
        for token in tokens(page)
        for child in token.children or []
        if child.type == "code_inline"
        and path.fullmatch(child.content)
        and not (ROOT / child.content).exists()
    ]
    assert missing == []


def test_code_blocks_are_fenced_and_name_their_language():
    unnamed = [
        f"{page}:{token.map[0] + 1}"
        for page in PAGES
        for token in tokens(page)
        if token.type == "code_block" or (token.type == "fence" and not token.info)
    ]
    assert unnamed == []


@pytest.mark.parametrize("language", SYNTAX)
def test_snippets_are_valid(language):
    snippets = [snippet for page in PAGES for snippet in blocks(page, language)]
    assert snippets
    for snippet in snippets:
        SYNTAX[language](snippet)


def test_shell_snippets_are_valid():
    for page in PAGES:
        script = "\n".join(blocks(page, "sh"))
        result = subprocess.run(["bash", "-n"], input=script, capture_output=True, text=True)
        assert (result.returncode, result.stderr) == (0, ""), page


def test_commands_use_existing_subcommands_and_flags():
    """The parser reads arguments in order, so it reports unknown ones before it reaches `--help`."""
    lines = {
        found[1]
        for page in PAGES
        for command in commands(page)
        if (found := re.match(r"(?:sudo (?:-u \S+ )?)?(?:\w+=\S+ )*squorum ([^|<>&;]*)", command))
    }
    assert lines
    for line in lines:
        # Anything after `--` belongs to another program, and `--help` would be passed on to it.
        own = line.partition(" -- ")[0]
        arguments = [binary("squorum", "SQUORUM_BINARY"), *shlex.split(own, comments=True)]
        result = subprocess.run([*arguments, "--help"], capture_output=True, text=True, timeout=60)
        assert result.returncode == 0, f"squorum {line}: {result.stderr}"
