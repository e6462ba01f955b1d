"""Fails if the top-level modules of a crate import each other in a cycle that includes a folder.

Usage: folder_cycles.py [DIRECTORY...]

Every crate below the given directories is checked. The default is `crates`.

A top-level module is either a single file, or a folder together with the file of the same name.
It depends on every module that it names in a `crate::` or `super::` path, directly or through a
name that the crate root imports. Comments, strings and `#[cfg(test)]` code are ignored, and so is
the crate root itself. Single files may import each other, as the files within a folder may.
"""

import re
import sys
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path

# Every alternative starts with a fixed character, which makes the search several times faster.
COMMENT_OR_LITERAL = re.compile(
    r"""//[^\n]*
      | /\*.*?\*/
      | r(?<![^\Wbc]r)(\#*)".*?"\1
      | "[^"\\]*(?:\\.[^"\\]*)*"
      | '(?:\\.[^']*|[^'\\])'""",
    re.DOTALL | re.VERBOSE,
)
TEST_ONLY = re.compile(r"#\[cfg\((?:test|all\(test\b[^\]]*)\)\]")
ITEM = re.compile(r"(?:\s|#\[[^\]]*\])*(?:pub\b|use\b|mod\b|impl\b|fn\b|async\b|const\b|struct\b)")
DELIMITER = re.compile(r"[][(){};,]")
MODULE = re.compile(r"mod(?<!\wmod) (\w+) ?([;{])")
PATH = re.compile(r"(?:crate|super)::")
USE = re.compile(r"\buse ")
PATH_TOKEN = re.compile(r"\s*(::|as \w+|\w+|[{},*])")


@dataclass
class Crate:
    # The top-level module that each name in the crate root stands for.
    names: dict[str, str] = field(default_factory=dict)
    folders: set[str] = field(default_factory=set)
    # For each top-level module, the first place where it names each other one.
    imports: dict[str, dict[str, str]] = field(default_factory=dict)


def line_breaks(text: str) -> str:
    return "\n" * text.count("\n")


def end_of_item(code: str, start: int) -> int:
    """Returns the end of the item, statement or field that begins at `start`."""
    terminators = ";" if ITEM.match(code, start) else ";,"
    depth = 0
    for match in DELIMITER.finditer(code, start):
        depth += (match[0] in "([{") - (match[0] in ")]}")
        if depth < 0:
            return match.start()
        if depth == 0 and match[0] in terminators + "}":
            return match.end()
    return len(code)


def read_code(file: Path) -> str:
    """Returns a file without its comments, literals and tests. Line numbers are preserved."""
    code = COMMENT_OR_LITERAL.sub(lambda match: line_breaks(match[0]), file.read_text("utf-8"))
    while match := TEST_ONLY.search(code):
        start, end = match.start(), end_of_item(code, match.end())
        code = code[:start] + line_breaks(code[start:end]) + code[end:]
    return code


def expand(code: str, position: int) -> Iterator[tuple[list[str], str, int]]:
    """Yields the segments, the local name and the end of each path in the tree at `position`."""
    groups: list[list[str]] = []
    path: list[str] = []
    name = ""
    while token := PATH_TOKEN.match(code, position):
        text, position = token[1], token.end()
        if text.startswith("as "):
            name = text.removeprefix("as ")
        elif text == "::":
            name = ""
        elif text == "{" and not name:
            groups.append(path.copy())
        elif text in ",}" and groups:
            if name:
                yield path, name, token.start()
            if text == "}":
                groups.pop()
            if not groups:
                return
            path, name = groups[-1].copy(), ""
        elif name:
            break
        else:
            path.append(name := text)
    if path:
        yield path, name, position


def scan(crate: Crate, file: Path, module: list[str]) -> None:
    """Records the imports of the module in `file` and of its submodules."""
    code, top = read_code(file), module[0]
    declared = list(MODULE.finditer(code))
    inline = [range(m.start(), end_of_item(code, m.end() - 1)) for m in declared if m[2] == "{"]
    for match in PATH.finditer(code):
        start = match.start()
        if re.match(r"[\w:]", code[start - 1 : start]):
            continue
        depth = len(module) + sum(start in span for span in inline)
        for path, _, end in expand(code, start):
            skipped = 1 if path[0] == "crate" else path.count("super")
            if path[0] == "super" and skipped < depth:
                continue
            target = crate.names.get(path[skipped], top) if skipped < len(path) else top
            if target != top and target not in crate.imports[top]:
                line = code.count("\n", 0, end) + 1
                crate.imports[top][target] = f"{file}:{line}"
    directory = file.parent if file.name == "mod.rs" else file.with_suffix("")
    for name, child in module_files(code, directory):
        crate.folders.add(top)
        scan(crate, child, [*module, name])


def module_files(code: str, directory: Path) -> Iterator[tuple[str, Path]]:
    """Yields the name and the file of each module that `code` declares."""
    for name, delimiter in MODULE.findall(code):
        for file in (directory / f"{name}.rs", directory / name / "mod.rs"):
            if delimiter == ";" and file.is_file():
                yield name, file


def read_crate(root: Path) -> Crate:
    code = read_code(root)
    modules = dict(module_files(code, root.parent))
    crate = Crate(names={name: name for name in modules}, imports={name: {} for name in modules})
    for match in USE.finditer(code):
        for path, name, _ in expand(code, match.end()):
            first = path[1] if path[0] in ("self", "crate") else path[0]
            if first in modules and name == "*":
                sys.exit(f"{root}: list the names instead of importing {'::'.join(path)}")
            if first in modules:
                crate.names.setdefault(name, first)
    for name, file in modules.items():
        scan(crate, file, [name])
    return crate


def shortest_cycle(crate: Crate, start: str) -> list[str]:
    """Returns the shortest chain of imports from `start` back to it, or an empty list."""
    chains, seen = deque([[start]]), set()
    while chains:
        chain = chains.popleft()
        for target in sorted(crate.imports[chain[-1]]):
            if target == start:
                return [*chain, start]
            if target not in seen:
                seen.add(target)
                chains.append([*chain, target])
    return []


def report(root: Path) -> int:
    """Prints cycles until none would remain without them, and returns their number."""
    crate, count = read_crate(root), 0
    while cycles := [c for name in sorted(crate.folders) if (c := shortest_cycle(crate, name))]:
        cycle = min(cycles, key=len)
        print(f"error: import cycle in {root.parent}: {' -> '.join(cycle)}")
        for source, target in pairwise(cycle):
            print(f"  {crate.imports[source].pop(target)}: {source} imports {target}")
        count += 1
    return count


def main() -> None:
    directories = [Path(argument) for argument in sys.argv[1:]] or [Path("crates")]
    roots = [
        root
        for directory in directories
        for root in sorted(directory.glob("**/src/*.rs"))
        if root.name in ("lib.rs", "main.rs")
    ]
    if not roots:
        sys.exit("error: no crate was found")
    if sum(map(report, roots)):
        sys.exit("Move the shared code into the lower module, or into a new one below both.")


if __name__ == "__main__":
    main()
