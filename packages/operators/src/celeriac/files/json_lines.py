"""Reads JSON lines. Arrow's own reader rounds long integers and cannot be told to keep `"2024-01-31"` as text."""

from __future__ import annotations

import itertools
import json
from collections.abc import Iterator
from typing import Any

import pyarrow as pa

from ..compat import zip
from ..errors import InvalidInput
from ..reading import check_names
from .column_types import TextSurvey
from .readers import Reader
from .text_blocks import cut_blocks

Row = dict[str, Any]


class JsonLinesReader(Reader):
    """Values become the text that CSV would have, so both formats share the rules for types."""

    def survey(self, most_rows: int | None) -> int:
        surveys: dict[str, TextSurvey] = {}
        count = 0
        for _, rows in self._read_rows(most_rows):
            count += len(rows)
            for name in dict.fromkeys(itertools.chain.from_iterable(rows)):
                values = [row.get(name) for row in rows]
                survey = surveys.setdefault(name, TextSurvey(()))
                if str in set(map(type, values)):
                    survey.add(_as_cells(values), kinds=["datetime"])
                else:
                    survey.add(_as_cells(values))
        self._settle(surveys)
        return count

    def read(self, schema: pa.Schema, most_rows: int | None) -> Iterator[pa.Table]:
        for lines, rows in self._read_rows(most_rows):
            cells = (_as_cells([row.get(name) for row in rows]) for name in schema.names)
            columns = [self._parse(each, field, lines.__getitem__) for each, field in zip(cells, schema, strict=True)]
            yield pa.table(columns, schema.names)

    def _read_rows(self, most_rows: int | None) -> Iterator[tuple[list[int], list[Row]]]:
        for before, block in cut_blocks(self._read_text()):
            lines = [(at, line) for at, line in enumerate(block.splitlines(), before + 1) if line.strip()][:most_rows]
            yield [at for at, _ in lines], [self._parse_row(at, line) for at, line in lines]
            if most_rows is not None and (most_rows := most_rows - len(lines)) == 0:
                return

    def _parse_row(self, number: int, line: bytes) -> Row:
        try:
            row = json.loads(line.decode())
        except (ValueError, RecursionError) as problem:
            reason = f"{problem.msg} at character {problem.colno}" if isinstance(problem, json.JSONDecodeError) else ""
            message = f"line {number} is not a whole JSON object ({reason or problem}); JSON lines has one per line"
            raise InvalidInput(message, line=number) from problem
        if not isinstance(row, dict):
            raise InvalidInput(f"line {number} is not a JSON object; JSON lines has one per line", line=number)
        if not self.options.rename and dict not in set(map(type, row.values())):
            return row
        pairs = [(self._rename(name), value) for name, value in _flatten(row, "")]
        check_names([name for name, _ in pairs], self.options._replace(types=None))
        return dict(pairs)


def _flatten(row: Row, prefix: str) -> Iterator[tuple[str, Any]]:
    for name, value in row.items():
        if isinstance(value, dict):
            yield from _flatten(value, f"{prefix}{name}.")
        else:
            yield prefix + name, value


def _as_cells(values: list[Any]) -> pa.ChunkedArray:
    writers: dict[type, Any] = {str: str, int: str, float: repr, bool: lambda value: str(value).lower()}
    cells = [None if value is None else writers.get(type(value), _write_list)(value) for value in values]
    try:
        return pa.chunked_array([pa.array(cells, pa.string())])
    except UnicodeEncodeError as problem:
        raise InvalidInput(f"the text {problem.object[:80]!a} has half of a surrogate pair") from problem


def _write_list(value: list[Any]) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))
