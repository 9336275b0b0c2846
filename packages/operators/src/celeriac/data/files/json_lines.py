"""Reads JSON lines and JSON arrays.

Arrow's own reader rounds long integers and cannot be told to keep `"2024-01-31"` as text.
"""

from __future__ import annotations

import itertools
import json
import math
from collections.abc import Iterator
from typing import Any

import pyarrow as pa

from ...errors import InvalidInput
from ...runtime.compat import zip
from ...tabular.reading import check_names
from .cell_doubts import find_column_doubts, list_conversions
from .column_survey import LONGEST_EXACT, LONGEST_EXAMPLE, ColumnSurvey
from .doubts import Doubt, show
from .json_array import split_array
from .notation import Notation, find_decimal_sign
from .readers import Reader
from .text_blocks import cut_blocks, peek

Row = dict[str, Any]
ARRAY_PART_ROWS = 10_000
PROBE_BYTES = 1024


class JsonLinesReader(Reader):
    """Values become the text that CSV would have, so both formats share the rules for types."""

    def survey(self, most_rows: int | None) -> int:
        options, count = self.options, 0
        decimal = find_decimal_sign(options.decimal, options.thousands)
        self._notation = Notation(decimal, options.thousands or ("." if decimal == "," else None), options.date_format)
        surveys: dict[str, ColumnSurvey] = {}
        with_strings: set[str] = set()
        for lines, rows in self._read_rows(most_rows, json.JSONDecoder(parse_float=_keep_digits)):
            count += len(rows)
            for name in dict.fromkeys(itertools.chain.from_iterable(rows)):
                values = [row.get(name) for row in rows]
                survey = surveys[name] = surveys.get(name) or self._start_survey(name)
                survey.add(_as_cells(values, decimal), lines.__getitem__)
                if not survey.has_strings and str in set(map(type, values)):
                    with_strings.add(name)
                    survey.has_strings = any(type(v) is str and v.strip() not in options.null_tokens for v in values)
        self._doubts = find_column_doubts(surveys, options, None) + list_conversions(surveys, options)
        for name, survey in surveys.items():
            if name in with_strings and not survey.declared and survey.kind in ("int", "float", "bool"):
                message = f'column {show(name)} has strings such as "" or "None", which were read as missing'
                choices = [{"types": {name: kind}} for kind in (survey.kind, "string")]
                self._doubts.append(Doubt("converted_text", message, choices, name))
        self._settle(surveys)
        return count

    def read(self, schema: pa.Schema, most_rows: int | None) -> Iterator[pa.Table]:
        for lines, rows in self._read_rows(most_rows, json.JSONDecoder()):
            cells = (_as_cells([row.get(name) for row in rows], self._notation.decimal) for name in schema.names)
            columns = [self._parse(each, field, lines.__getitem__) for each, field in zip(cells, schema, strict=True)]
            yield pa.table(columns, schema.names)

    def list_doubts(self) -> list[Doubt]:
        return [*super().list_doubts(), *self._doubts]

    def _read_rows(self, most_rows: int | None, decoder: json.JSONDecoder) -> Iterator[tuple[list[int], list[Row]]]:
        head, pieces = peek(self._read_text(), PROBE_BYTES)
        self.is_array = head.lstrip().startswith(b"[")
        if self.is_array:
            items = itertools.islice(split_array(pieces, decoder), most_rows)
            last = 0
            while part := list(itertools.islice(items, ARRAY_PART_ROWS)):
                # Items that share a line count as one line each, so that a message still says which one it means.
                yield [last := max(last + 1, at) for at, _ in part], [self._as_row(at, item) for at, item in part]
            return
        for before, block in cut_blocks(pieces):
            lines = [(at, line) for at, line in enumerate(block.splitlines(), before + 1) if line.strip()][:most_rows]
            yield [at for at, _ in lines], [self._parse_row(at, line, decoder) for at, line in lines]
            if most_rows is not None and (most_rows := most_rows - len(lines)) == 0:
                return

    def _parse_row(self, number: int, line: bytes, decoder: json.JSONDecoder) -> Row:
        try:
            row = decoder.decode(line.decode())
        except (ValueError, RecursionError) as problem:
            reason = f"{problem.msg} at character {problem.colno}" if isinstance(problem, json.JSONDecodeError) else ""
            message = f"line {number} is not a whole JSON object ({reason or problem}); JSON lines has one per line"
            raise InvalidInput(message, line=number) from problem
        return self._as_row(number, row)

    def _as_row(self, number: int, row: Any) -> Row:
        if not isinstance(row, dict):
            rule = "an array needs one for each row" if self.is_array else "JSON lines has one per line"
            raise InvalidInput(f"line {number} is not a JSON object; {rule}", line=number)
        if not self.options.rename and dict not in set(map(type, row.values())):
            return row
        pairs = [(self._rename(name), value) for name, value in _flatten(row, "")]
        check_names([name for name, _ in pairs], self.options._replace(types=None))
        return dict(pairs)


class _Digits(str):
    """A long number as the file has it, so that the survey can tell whether a float would round it."""


def _keep_digits(text: str) -> float | _Digits:
    return _Digits(text) if LONGEST_EXACT < len(text) <= LONGEST_EXAMPLE and "e" not in text.lower() else float(text)


def _flatten(row: Row, prefix: str) -> Iterator[tuple[str, Any]]:
    for name, value in row.items():
        if isinstance(value, dict):
            yield from _flatten(value, f"{prefix}{name}.")
        else:
            yield prefix + name, value


def _as_cells(values: list[Any], decimal: str) -> pa.ChunkedArray:
    def write_float(value: float) -> str | None:
        return None if math.isnan(value) else repr(value).replace(".", decimal)

    writers: dict[type, Any] = {str: str, int: str, float: write_float, bool: lambda value: str(value).lower()}
    writers[_Digits] = lambda text: text.replace(".", decimal)
    cells = [None if value is None else writers.get(type(value), _write_list)(value) for value in values]
    try:
        return pa.chunked_array([pa.array(cells, pa.string())])
    except UnicodeEncodeError as problem:
        raise InvalidInput(f"the text {problem.object[:80]!a} has half of a surrogate pair") from problem


def _write_list(value: list[Any]) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))
