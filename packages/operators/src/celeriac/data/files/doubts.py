"""Places where a file may mean something other than what was read. The codes are those of an upload's doubts."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from ...context import Context

LONGEST_SHOWN = 80


class Doubt(NamedTuple):
    """Each choice is a set of parameters that settles the doubt."""

    code: str
    message: str
    choices: Sequence[dict[str, Any]] = ()
    column: str | None = None


def show(text: str) -> str:
    """A name or a cell for a message: quoted, shortened, and with control characters spelled out."""
    cut = text[:LONGEST_SHOWN] + "…" * (len(text) > LONGEST_SHOWN)
    return '"' + "".join(mark if mark.isprintable() else ascii(mark)[1:-1] for mark in cut) + '"'


def warn_of_doubts(ctx: Context, doubts: Iterable[tuple[str, Doubt]]) -> None:
    """Takes pairs of a file's name and its doubt. The files of a folder share one warning for each kind of doubt."""
    alike: dict[tuple[str, str | None], list[tuple[str, Doubt]]] = {}
    for file, doubt in doubts:
        alike.setdefault((doubt.code, doubt.column), []).append((file, doubt))
    for (file, doubt), *others in alike.values():
        more = f" (and {len(others)} more {'file' if len(others) == 1 else 'files'})" if others else ""
        advice = " or ".join(map(_format_choice, doubt.choices))
        ctx.warn(doubt.code, f"{file}{more}: {doubt.message}" + (f"; try {advice}" if advice else ""))


def _format_choice(choice: dict[str, Any]) -> str:
    return ", ".join(f"{name}: {json.dumps(value, ensure_ascii=False)}" for name, value in choice.items())
