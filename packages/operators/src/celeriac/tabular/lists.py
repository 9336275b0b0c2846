"""Columns of lists, to and from the JSON text in which CSV files and data sets hold them."""

from __future__ import annotations

import json

import pyarrow as pa

from ..storage.strict_json import plain
from .columns import is_list, is_text


def read_lists(column: pa.ChunkedArray, kind: pa.DataType) -> pa.ChunkedArray | None:
    """Lists or their JSON text in the list type `kind`. None if a cell is anything else, or has other items."""
    try:
        if is_text(column.type):
            column = pa.chunked_array([pa.array([json.loads(text or "null") for text in column.to_pylist()])])
        if column.null_count == len(column):
            return pa.chunked_array([pa.nulls(len(column), kind)])
        if not is_list(column.type):
            return None
        item = column.type.value_type
        is_alike = all(fits(item) == fits(kind.value_type) for fits in (is_text, pa.types.is_boolean))
        return column.cast(kind) if is_alike or pa.types.is_null(item) else None
    except (ValueError, OverflowError, RecursionError, pa.ArrowException):
        return None


def spell_lists(table: pa.Table) -> pa.Table:
    for index, field in enumerate(table.schema):
        if is_list(field.type):
            cells = plain(table.column(index).to_pylist())
            texts = [None if cell is None else json.dumps(cell, ensure_ascii=False) for cell in cells]
            table = table.set_column(index, field.name, pa.array(texts, pa.string()))
    return table
