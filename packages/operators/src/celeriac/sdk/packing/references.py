"""Finds the imports, strings and comments of Python source. It tolerates syntax that this interpreter does not know."""

from __future__ import annotations

import bisect
import functools
import re
from collections.abc import Iterator
from typing import NamedTuple

_TOKEN = re.compile(
    r'''#[^\n]*|"""(?:[^\\]|\\.)*?"""|\'\'\'(?:[^\\]|\\.)*?\'\'\'|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*\'''',
    re.DOTALL,
)
_DIRECTIVE = re.compile(r"#\s*celeriac:\s*(include|exclude)\s+(\S.*)")
_IMPORT = re.compile(
    r"(?:^|(?<=[;:]))[ \t]*+(?:from\b[ \t]*(\.*)[ \t]*(\S*?)[ \t]*\bimport\b[ \t]*(\([^)]*\)|[^;\n]*)"
    r"|import[ \t]+([^;\n]*))",
    re.MULTILINE,
)
_JOINT = re.compile(r"\s*+\)?\s*+[,/]\s*")
LONGEST_PATH = 1_024
MOST_JOINED_PARTS = 8


class Reference(NamedTuple):
    """`kind` is `import` for a dotted name, `text` for a string, or `include` or `exclude` from a comment."""

    kind: str
    text: str
    line: int


@functools.lru_cache(maxsize=4096)
def list_references(source: str) -> list[Reference]:
    """`source` has only \\n as line breaks."""
    starts = [0, *(found.end() for found in re.finditer("\n", source))]
    found = [*_scan_tokens(source), *_scan_imports(source)]
    return [Reference(kind, text, bisect.bisect(starts, offset)) for kind, text, offset in found]


def _scan_tokens(source: str) -> Iterator[tuple[str, str, int]]:
    joined, end = list[str](), 0
    for token in _TOKEN.finditer(source):
        if directive := _DIRECTIVE.match(token[0]):
            yield directive[1], directive[2].strip(), token.start()
        text = "" if token[0].startswith("#") else token[0][1:-1]
        if text and len(text) <= LONGEST_PATH and "\n" not in text:
            # `folder / "data" / "rates.csv"` and `join("data", "rates.csv")` name one file with several strings.
            continues = _JOINT.fullmatch(source, end, token.start())
            joined, end = [*(joined[1 - MOST_JOINED_PARTS :] if continues else ()), text], token.end()
            yield from (("text", "/".join(joined[at:]), token.start()) for at in range(len(joined)))


def _scan_imports(source: str) -> Iterator[tuple[str, str, int]]:
    code = _TOKEN.sub(lambda token: re.sub("[^\n]", " ", token[0]), source).replace("\\\n", "  ")
    for statement in _IMPORT.finditer(code):
        dots, package, members, modules = statement.groups("")
        # A member may be a submodule. Its package is found on the way to it.
        for item in re.sub("[()*]", "", members or modules).split(","):
            yield "import", dots + ".".join(filter(None, [package, *item.split()[:1]])), statement.start()
