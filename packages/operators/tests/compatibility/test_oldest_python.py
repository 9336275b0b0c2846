"""The code that is sent to clusters runs on Python 3.9. Ruff checks its syntax, and this what fails only when run."""

from __future__ import annotations

import ast
import datetime
import io
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from celeriac.data.databases.postgresql import Postgresql
from celeriac.data.files.text_blocks import _cell_part
from celeriac.runtime import compat

PACKAGE = Path(compat.__file__).parent
NEVER_ON_CLUSTERS = ("sdk/", "history/", "celery_app.py", "signing.py", "runner/span_recorder.py", "compat.py")
NEWER_NAMES = {
    "asyncio": "TaskGroup timeout",
    "contextlib": "aclosing chdir",
    "dataclasses": "KW_ONLY",
    "datetime": "UTC fromisoformat",
    "enum": "StrEnum",
    "hashlib": "file_digest",
    "inspect": "get_annotations",
    "itertools": "batched pairwise",
    "sys": "exception orig_argv stdlib_module_names",
    "types": "NoneType UnionType",
    "typing": "Concatenate LiteralString Never NotRequired ParamSpec Required Self TypeAlias TypeGuard Unpack "
    "assert_never",
}
NEWER_ANYWHERE = {"add_note", "bit_count", "sqlite_errorname", "tomllib", "ExceptionGroup", "BaseExceptionGroup"}
NEWER_KEYWORDS = {"ignore_cleanup_errors", "kw_only", "process_group", "root_dir", "slots"}
TYPE_NAME = re.compile(r"_?[A-Z][a-z]\w*|None|str|bytes|int|float|bool|list|dict|tuple|set|ndarray")


def find_faults(source: str) -> Iterator[str]:
    tree = ast.parse(source)
    unevaluated = _find_unevaluated(tree)
    has_zip = re.search(r"compat import (\([^)]*|.*)\bzip\b", source)
    for node in ast.walk(tree):
        if node in unevaluated:
            continue
        if isinstance(node, ast.BinOp) and isinstance(node.op, ast.BitOr):
            if any(TYPE_NAME.fullmatch(_name(side)) for side in (node.left, node.right)):
                yield f"{node.lineno}: use a tuple or Union instead of {ast.unparse(node)}"
        elif isinstance(node, ast.Call) and _name(node.func) == "zip" and node.keywords and not has_zip:
            yield f"{node.lineno}: import zip from compat"
        elif isinstance(node, ast.keyword) and node.arg in NEWER_KEYWORDS:
            yield f"{node.lineno}: {node.arg}= is too new"
        for owner, name in _list_names(node):
            if name in NEWER_ANYWHERE or name in NEWER_NAMES.get(owner, "").split():
                yield f"{node.lineno}: {name} is too new; see compat.py"


def _find_unevaluated(tree: ast.Module) -> set[ast.AST]:
    roots = [node for node in ast.walk(tree) if isinstance(node, ast.If) and _name(node.test) == "TYPE_CHECKING"]
    roots = [statement for root in roots for statement in root.body]
    if any(isinstance(node, ast.ImportFrom) and node.module == "__future__" for node in tree.body):
        roots += [getattr(node, key, None) for node in ast.walk(tree) for key in ("annotation", "returns")]
    return {node for root in roots if root for node in ast.walk(root)}


def _name(node: ast.AST) -> str:
    if isinstance(node, ast.Subscript):
        return _name(node.value)
    if isinstance(node, ast.Constant):
        return repr(node.value)
    return getattr(node, "id", None) or getattr(node, "attr", "")


def _list_names(node: ast.AST) -> list[tuple[str, str]]:
    if isinstance(node, ast.Import | ast.ImportFrom):
        return [(getattr(node, "module", None) or "", alias.name) for alias in node.names]
    if isinstance(node, ast.Attribute):
        return [({"dt": "datetime"}.get(_name(node.value), _name(node.value)), node.attr)]
    return [("", node.id)] if isinstance(node, ast.Name) else []


def test_the_code_for_clusters_uses_nothing_newer_than_python_3_9():
    names = [path.relative_to(PACKAGE).as_posix() for path in sorted(PACKAGE.rglob("*.py"))]
    faults = [
        f"{name}:{fault}"
        for name in names
        if not name.startswith(NEVER_ON_CLUSTERS)
        for fault in find_faults((PACKAGE / name).read_text())
    ]
    assert not faults, "\n".join(faults)


@pytest.mark.parametrize(
    "source",
    [
        "isinstance(x, int | float)",
        "Files = dict[str, pa.Table | None]",
        "def f(x: int | None): ...",
        "zip(a, b, strict=True)",
        "from typing import Self",
        "dt.datetime.fromisoformat(x)",
        "datetime.UTC",
        "dataclass(slots=True)",
    ],
)
def test_newer_python_is_found(source):
    assert len(list(find_faults(source))) == 1


@pytest.mark.parametrize(
    "text",
    [
        "2024-03-31",
        "20240331",
        "2024-03-31T01",
        "2024-03-31 01:02",
        "2024-03-31T01:02:03Z",
        "2024-03-31T01:02:03.5+02",
        "2024-03-31T01:02:03,123456789-0330",
        "20240331T010203Z",
        "2024-03-31T01:02:03+01:02:03",
    ],
)
def test_times_are_read_as_python_3_11_reads_them(text):
    assert compat._parse_datetime(text).isoformat() == datetime.datetime.fromisoformat(text).isoformat()


@pytest.mark.parametrize("text", ["", "2024-02-30", "2024-0331", "2024-03-31T25:00Z"])
def test_invalid_times_are_refused(text):
    with pytest.raises(ValueError):
        compat._parse_datetime(text)


@given(st.text("'\"e,\\\n-a ", max_size=12))
def test_rewritten_possessive_patterns_match_the_same_text(text):
    records = rb"(?:(?:%b)*+[\r\n])*+" % _cell_part(",", '"', rb"\r\n")
    cases = [(records, text.encode()), (Postgresql.syntax.string, f"'{text}")]
    for pattern, subject in [*cases, (Postgresql.syntax.escaped_string, f"e'{text}")]:
        rewritten = compat._compile_possessive(pattern)
        ours, theirs = rewritten.match(subject), compat.compile_possessive(pattern).match(subject)
        assert (ours and ours.end()) == (theirs and theirs.end())
        assert not re.search(r"[*+]\+", str(rewritten.pattern))


# Debian 12, and so the worker's image, has Python 3.11.2.
@pytest.mark.parametrize("python", [sys.executable, *Path("/usr/bin").glob("python3.11")], ids=lambda p: Path(p).name)
def test_a_possessive_group_gives_back_the_text_of_a_failed_round(python):
    records = rb"(?:(?:%b)*+[\r\n])*+" % _cell_part(",", '"', rb"\r\n")
    cases = [(records, b'1,a\n2,"b\nc'), (Postgresql.syntax.escaped_string, "e'a' , 1"), (r"\)++[)*+]", "))*")]
    program = f"""import runpy
compile_possessive = runpy.run_path({compat.__file__!r})["compile_possessive"]
print([compile_possessive(pattern).match(text).group() for pattern, text in {cases!r}])"""
    printed = subprocess.check_output([python, "-I", "-c", program], text=True)
    assert ast.literal_eval(printed) == [b"1,a\n", "e'a'", "))*"]


def test_the_other_replacements_behave_like_the_originals():
    assert list(compat._zip("ab", "xyz")) == list(compat._zip("ab", "xy", strict=True)) == [("a", "x"), ("b", "y")]
    with pytest.raises(ValueError):
        list(compat._zip("ab", "xyz", strict=True))
    assert list(compat._pairwise(iter("abc"))) == [("a", "b"), ("b", "c")]
    content = b"x" * 300_000
    digests = [read(io.BytesIO(content), "sha256").digest() for read in (compat._file_digest, compat.file_digest)]
    assert digests[0] == digests[1]
