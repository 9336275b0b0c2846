"""Parts of Python 3.11's standard library for clusters, whose Python may be as old as 3.9.

`test_oldest_python.py` lists the modules that run on clusters, and fails if one of them bypasses these.
"""

from __future__ import annotations

import builtins
import contextlib
import datetime
import hashlib
import itertools
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator
from typing import TYPE_CHECKING, Any, AnyStr, Optional, TypeVar

__all__ = [
    "NotRequired",
    "chdir",
    "compile_possessive",
    "file_digest",
    "pairwise",
    "parse_datetime",
    "scratch_directory",
    "zip",
]

_T = TypeVar("_T")
_BLOCK_BYTES = 1 << 18
_ISO_8601 = re.compile(
    r"(\d{4})(-?)(\d\d)\2(\d\d)(?:.(\d\d)(?:(:?)(\d\d)(?:\6(\d\d)(?:[.,](\d+))?)?)?(?:(Z)|([+-]\d\d)(?::?(\d\d))?)?)?",
    re.ASCII,
)
_HOUR_24 = re.compile(r"\d{4}-?\d\d-?\d\d.24")
_REGEX_TOKEN = re.compile(r"\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|[*+]\+|.", re.DOTALL)


def _zip(*iterables: Iterable[Any], strict: bool = False) -> Iterator[tuple[Any, ...]]:
    if not strict:
        yield from builtins.zip(*iterables)
        return
    end = object()
    for items in itertools.zip_longest(*iterables, fillvalue=end):
        if any(item is end for item in items):
            raise ValueError("zip() arguments have different lengths")
        yield items


def _pairwise(items: Iterable[_T]) -> Iterator[tuple[_T, _T]]:
    first, second = itertools.tee(items)
    return builtins.zip(first, itertools.islice(second, 1, None))


def _file_digest(file: Any, algorithm: str) -> Any:
    digest = hashlib.new(algorithm)
    while block := file.read(_BLOCK_BYTES):
        digest.update(block)
    return digest


@contextlib.contextmanager
def _chdir(path: str | os.PathLike[str]) -> Iterator[None]:
    before = os.getcwd()  # noqa: PTH109
    os.chdir(path)
    try:
        yield
    finally:
        os.chdir(before)


def _parse_datetime(text: str) -> datetime.datetime:
    """Before 3.11, `fromisoformat` reads only what `isoformat` writes: no `Z`, and 3 or 6 digits after the point."""
    if match := _ISO_8601.fullmatch(text):
        year, _, month, day, hour, _, minute, second, fraction, utc, zone_hours, zone_minutes = match.groups("")
        zone = "+00:00" if utc else zone_hours and f"{zone_hours}:{zone_minutes or '00'}"
        text = f"{year}-{month}-{day}T{hour:0>2}:{minute:0>2}:{second:0>2}.{fraction[:6]:0<6}{zone}"
    return datetime.datetime.fromisoformat(text)


def _parse_before_hour_24(text: str) -> datetime.datetime:
    """Python 3.14 reads 24:00 as the next midnight. Other workers and the gateway refuse it, and all must agree."""
    if _HOUR_24.match(text):
        raise ValueError("hour must be in 0..23")
    return datetime.datetime.fromisoformat(text)


def _compile_possessive(pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    """Rewrites `x*+` and `x++` as a lookahead and a backreference, since a lookahead never backtracks."""
    atoms: list[str] = []
    opened: list[int] = []
    text = pattern.decode("latin-1") if isinstance(pattern, bytes) else pattern
    for number, token in enumerate(_REGEX_TOKEN.findall(text)):
        if token in ("*+", "++"):
            atoms[-1] = f"(?=(?P<_{number}>{atoms[-1]}{token[0]}))(?P=_{number})"
        elif token == ")":
            start = opened.pop()
            atoms[start:] = ["".join(atoms[start:]) + token]
        else:
            opened += [len(atoms)] if token == "(" else []
            atoms.append(token)
    text = "".join(atoms)
    return re.compile(text.encode("latin-1") if isinstance(pattern, bytes) else text, flags)


def _compile_rewinding(pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    """Before 3.11.5, `(…)*+` keeps the text of its last, failed round (CPython's gh-100061).

    A last alternative that never matches rewinds it. A lookahead would too, with 100 times the text's size in memory.
    """
    tokens: list[str] = _REGEX_TOKEN.findall(pattern.decode("latin-1") if isinstance(pattern, bytes) else pattern)
    pairs = _pairwise([*tokens, ""])
    text = "".join("|(?!))" if token == ")" and after in ("*+", "++") else token for token, after in pairs)
    return re.compile(text.encode("latin-1") if isinstance(pattern, bytes) else text, flags)


@contextlib.contextmanager
def scratch_directory(prefix: str, parent: str | os.PathLike[str] | None) -> Iterator[str]:
    """A temporary directory whose removal never raises."""
    directory = tempfile.TemporaryDirectory(prefix=prefix, dir=parent)
    try:
        yield directory.name
    finally:
        try:
            directory.cleanup()
        except OSError:
            shutil.rmtree(directory.name, ignore_errors=True)


if TYPE_CHECKING or sys.version_info >= (3, 11):
    from builtins import zip  # noqa: UP029
    from contextlib import chdir
    from hashlib import file_digest
    from itertools import pairwise
    from typing import NotRequired

    compile_possessive = _compile_rewinding if sys.version_info < (3, 11, 5) else re.compile
    parse_datetime: Callable[[str], datetime.datetime] = (
        _parse_before_hour_24 if sys.version_info >= (3, 14) else datetime.datetime.fromisoformat
    )
else:
    NotRequired = Optional  # Annotations are never evaluated.
    zip, chdir, file_digest, pairwise = _zip, _chdir, _file_digest, _pairwise
    compile_possessive, parse_datetime = _compile_possessive, _parse_datetime
