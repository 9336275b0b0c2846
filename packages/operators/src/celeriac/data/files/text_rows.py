"""Rows as lines of CSV or JSON. Arrow's CSV writer would write 1.0 as 1, which reads back as an integer."""

from __future__ import annotations

import json

import pyarrow as pa
import pyarrow.compute as pc

from ...errors import InvalidInput
from ...runtime.compat import zip
from ...tabular.columns import is_list, is_numeric, is_servable, is_text
from ...tabular.lists import spell_lists

# These two patterns are those of downloads, in packages/tabular/src/tables/spreadsheet-csv.ts.
FORMULA = r"^[=+\-@\t\r\n＝＋－＠]"
_MONTH = "(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*"
_MARKS = r"[\d.,:;/%\s()$€£¥-]*"
LOOKS_LIKE_VALUE = (
    rf"(?i)^(?:{_MARKS}\d{_MARKS}(?:e[+-]?\d+)?\s*(?:[ap]m?)?|\s*{_MONTH}[\s.,-]*\d[\d\s,]*"
    rf"|\s*\d+[\s.-]*{_MONTH}[\s.,-]*\d*\s*|\s*(?:true|false)\s*)$"
)


def require_plain_columns(schema: pa.Schema) -> None:
    for field in schema:
        kind = field.type.value_type if pa.types.is_dictionary(field.type) else field.type
        if not (is_servable(kind) or pa.types.is_time(kind)):
            raise InvalidInput(f'column "{field.name}" is {kind}, which only Parquet can hold', column=field.name)


def format_csv(table: pa.Table, delimiter: str, is_for_spreadsheets: bool) -> bytes:
    """Text is always quoted, which tells it from a missing value."""
    cells = []
    for column in spell_lists(table).columns:
        texts = _format_values(column)
        if is_text(column.type):
            if is_for_spreadsheets:
                is_changed = pc.match_substring_regex(texts, f"{FORMULA}|{LOOKS_LIKE_VALUE}")
                texts = pc.if_else(is_changed, _join("'", texts), texts)
            texts = _join('"', pc.replace_substring(texts, '"', '""'), '"')
        # Readers skip empty lines, so a lone missing value needs a token.
        cells.append(pc.fill_null(texts, "NA" if table.num_columns == 1 else ""))
    return _concatenate(_join(pc.binary_join_element_wise(*cells, delimiter), "\n"))


def format_json_lines(table: pa.Table) -> bytes:
    encode = json.JSONEncoder(ensure_ascii=False).encode
    pieces: list[pa.ChunkedArray | pa.Array | str] = []
    for name, column, spelt in zip(table.column_names, table.columns, spell_lists(table).columns, strict=True):
        texts = _format_values(spelt)
        if pa.types.is_floating(column.type) and pc.any(pc.is_inf(column)).as_py():
            raise InvalidInput(f'column "{name}" has infinite values, which JSON cannot hold; use CSV or Parquet')
        if pa.types.is_timestamp(column.type):
            texts = pc.replace_substring(texts, " ", "T")
        if is_text(column.type) and pc.any(pc.match_substring_regex(texts, r'["\\\x00-\x1f]')).as_py():
            texts = pa.array([None if text is None else encode(text) for text in texts.to_pylist()], pa.string())
        elif not (is_numeric(column.type) or is_list(column.type)):
            texts = _join('"', texts, '"')
        pieces += [f"{',' if pieces else '{'}{encode(name)}:", pc.fill_null(texts, "null")]
    return _concatenate(_join(*pieces, "}\n"))


def _format_values(column: pa.ChunkedArray) -> pa.ChunkedArray:
    kind = column.type
    if pa.types.is_timestamp(kind):
        texts = pc.cast(pc.cast(column, pa.timestamp(kind.unit, "UTC" if kind.tz else None)), pa.string())
        return pc.replace_substring_regex(texts, r"(?:(\.\d*[1-9])0*|\.0+)(Z?)$", r"\1\2")
    texts = pc.cast(column, pa.string())
    if pa.types.is_floating(kind):
        return pc.if_else(pc.match_substring_regex(texts, r"^-?\d+$"), _join(texts, ".0"), texts)
    return texts


def _join(*pieces: pa.ChunkedArray | pa.Array | str) -> pa.ChunkedArray:
    return pc.binary_join_element_wise(*pieces, "")


def _concatenate(lines: pa.ChunkedArray | pa.Array) -> bytes:
    return "".join(lines.to_pylist()).encode()
