"""Columns of Arrow tables: names, logical types, and conversion to numbers.

Inside the package a table is a `pyarrow.Table`. Missing is null; a NaN in a float column is turned into null when a
table is made, so there is one kind of missing value. Logical types (the `dtype` of sidecars and signatures) are
`int8`…`uint64`, `float32`, `float64`, `boolean`, `string`, `datetime`; other Arrow types keep their Arrow name.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput, did_you_mean, suggest_names
from ..runtime.compat import zip

LARGEST_INT64 = 2**63 - 1
TRUE, FALSE = ("true", "t", "yes", "y", "1", "是"), ("false", "f", "no", "n", "0", "否")
# Networks compute in float32, where the size of a batch changes the last digits.
FLOAT32_TOLERANCE = 1e-4
# A matrix is filled column by column. A stretch of rows that stays in the processor's cache halves the time of that.
STRETCH_ROWS = 8_192
# Trainers take up to this many different whole numbers for classes.
AUTO_CLASSES = 20
# The lesser of two labels is positive below this share. Balanced labels would otherwise swap with each split.
RARE_SHARE = 0.45


def logical_type(kind: pa.DataType) -> str:
    """The logical type of an Arrow type."""
    if pa.types.is_dictionary(kind):
        return logical_type(kind.value_type)
    if pa.types.is_boolean(kind):
        return "boolean"
    if pa.types.is_floating(kind):
        return "float64" if kind == pa.float64() else "float32"
    if pa.types.is_string(kind) or pa.types.is_large_string(kind) or pa.types.is_null(kind):
        return "string"
    if pa.types.is_temporal(kind) and not pa.types.is_duration(kind) and not pa.types.is_time(kind):
        return "datetime"
    return str(kind)


def is_numeric(kind: pa.DataType) -> bool:
    """True for integers, floats, booleans and decimals: what a model can compute with."""
    return (
        pa.types.is_integer(kind)
        or pa.types.is_floating(kind)
        or pa.types.is_boolean(kind)
        or pa.types.is_decimal(kind)
    )


def measure_scale(values: np.ndarray) -> float:
    """Rounding near zero is as large as that of the column's other values, so they scale an absolute tolerance."""
    return min(1.0, float(np.abs(values[np.isfinite(values)]).max(initial=0)))


def is_list(kind: pa.DataType) -> bool:
    """True for lists of numbers, booleans or text."""
    is_any = pa.types.is_list(kind) or pa.types.is_large_list(kind) or pa.types.is_fixed_size_list(kind)
    return is_any and (is_numeric(kind.value_type) or is_text(kind.value_type))


def is_servable(kind: pa.DataType) -> bool:
    """True if a request can carry values of this type."""
    kind = kind.value_type if pa.types.is_dictionary(kind) else kind
    return is_numeric(kind) or is_list(kind) or logical_type(kind) in ("string", "datetime")


def is_text(kind: pa.DataType) -> bool:
    return logical_type(kind) == "string"


def require(table: pa.Table, names: Iterable[str], what: str = "column") -> None:
    """Raises InvalidInput naming every column that `table` lacks, each with the nearest name it has."""
    known = table.column_names
    present = set(known)
    missing = [name for name in dict.fromkeys(names) if name not in present]
    if not missing:
        return
    listed = ", ".join(
        f'"{name}"{did_you_mean(name, known).replace("; did", " (did").replace("?", "?)")}' for name in missing
    )
    shown = ", ".join(known[:30]) + (", …" if len(known) > 30 else "")
    plural = "" if len(missing) == 1 else "s"
    message = f"the table has no {what}{plural} {listed}; it has {shown}"
    raise InvalidInput(message, missing=missing, suggestions=suggest_names(missing, known))


def refuse(table: pa.Table, names: Iterable[str], what: str) -> None:
    """Raises InvalidInput when a column to be added is already there."""
    present = set(table.column_names)
    taken = [name for name in names if name in present]
    if taken:
        raise InvalidInput(f'{what}: the table already has a column "{taken[0]}"', column=taken[0])


def numeric_names(table: pa.Table, without: Iterable[str | None] = ()) -> list[str]:
    """Names of the numeric columns, in order, but for `without`."""
    excluded = set(without)
    return [f.name for f in table.schema if is_numeric(f.type) and f.name not in excluded]


def numbers(column: pa.ChunkedArray | pa.Array) -> np.ndarray:
    """A numeric column as float64, shape (rows,); null becomes NaN."""
    kind = column.type
    if pa.types.is_decimal128(kind) and 0 <= kind.scale <= kind.precision <= 15:
        # The digits and the power of ten are both exact doubles, so their quotient is the nearest one.
        chunks = column.chunks if isinstance(column, pa.ChunkedArray) else [column]
        whole = pa.decimal128(kind.precision, 0)
        return numbers(pc.cast(pa.chunked_array([c.view(whole) for c in chunks], whole), pa.int64())) / 10**kind.scale
    if pa.types.is_boolean(column.type):
        column = pc.cast(column, pa.uint8())
    elif pa.types.is_decimal(column.type):  # Arrow's direct cast can miss the nearest double, which a request brings.
        column = pc.cast(pc.cast(column, pa.string()), pa.float64())
    elif column.type != pa.float64():
        column = pc.cast(column, pa.float64(), safe=False)
    values = column.to_numpy() if isinstance(column, pa.ChunkedArray) else column.to_numpy(zero_copy_only=False)
    return np.asarray(values, dtype=np.float64)


def matrix(table: pa.Table, names: Sequence[str], what: str = "feature", out: np.ndarray | None = None) -> np.ndarray:
    """Columns as a C-ordered float64 matrix, shape (rows, len(names)). It is written into `out`, if that is given.

    Raises InvalidInput when a column is absent, is not numeric, or has missing or infinite values.
    """
    require(table, names, what)
    out = np.empty((table.num_rows, len(names)), dtype=np.float64) if out is None else out
    columns = [table.column(name) for name in names]
    for name, column in zip(names, columns, strict=True):
        if not is_numeric(column.type):
            raise InvalidInput(
                f'{what} "{name}" is {logical_type(column.type)}, not a number; {advice_for_text(column)}',
                column=name,
            )
    for start in range(0, len(out), STRETCH_ROWS):
        for index, column in enumerate(columns):
            stretch = column if len(out) <= STRETCH_ROWS else column.slice(start, STRETCH_ROWS)
            out[start : start + STRETCH_ROWS, index] = numbers(stretch)
    if not np.isfinite(out).all():
        bad = ~np.isfinite(out)
        rows_per_column = bad.sum(axis=0)
        index = int(np.argmax(rows_per_column > 0))
        name, column_bad = names[index], bad[:, index]
        row = int(np.argmax(column_bad))
        if column_bad.all() and table.column(name).null_count == table.num_rows:
            advice = "choose another y_col" if what == "label column" else "leave it out of x_cols"
            raise InvalidInput(
                f'{what} "{name}"{_also(rows_per_column)} is missing in every row; {advice}', column=name
            )
        kind = "missing" if np.isnan(out[row, index]) else "infinite"
        raise InvalidInput(
            f'{what} "{name}"{_also(rows_per_column)} has {int(column_bad.sum())} missing or infinite values, '
            f"the first in row {row} ({kind}); fill them first (algo_local_fill_missing)",
            column=name,
            row=row,
        )
    return out


def advice_for_text(column: pa.ChunkedArray) -> str:
    """What to do about a feature that is no number. Encoding is wrong for numbers that a few cells made text."""
    if is_text(column.type):
        cells = pc.utf8_trim_whitespace(pc.cast(column, pa.string()))
        is_written_number = pc.match_substring_regex(cells, r"^[-+(\p{Sc} ]*\d[\d.,' ]*[-)%\p{Sc}]*$")
        row = pc.index(pc.match_substring_regex(cells, r"^[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$"), False).as_py()
        if row >= 0 and pc.mean(is_written_number).as_py() >= 0.5:
            return (
                f'row {row} holds "{cells[row].as_py()[:80]}": if that means "missing", add it to null_tokens; '
                "set the decimal or thousands separator at upload (decimal, thousands), or use algo_local_cast"
            )
    return "encode it first (algo_local_label_encode) or leave it out of x_cols"


def _also(bad_rows_per_column: np.ndarray) -> str:
    others = int((bad_rows_per_column > 0).sum()) - 1
    return f" (and {others} more such columns)" if others else ""


def labels(table: pa.Table, name: str, what: str = "label column") -> np.ndarray:
    """A label column as a numpy array of int64, float64, bool or str objects. Raises InvalidInput on missing values."""
    require(table, [name], what)
    column = table.column(name)
    if column.null_count:
        raise InvalidInput(
            f'{what} "{name}" has {column.null_count} missing values; leave those rows out, or fill them first '
            "(algo_local_fill_missing)",
            column=name,
        )
    kind = column.type
    if pa.types.is_dictionary(kind):
        column = pc.cast(column, kind.value_type)
        kind = column.type
    if pa.types.is_boolean(kind):
        return np.asarray(column.to_numpy(), dtype=bool)
    if pa.types.is_uint64(kind) and len(column) and pc.max(column).as_py() > LARGEST_INT64:
        raise InvalidInput(f'{what} "{name}" has numbers beyond 2^63: not class labels', column=name)
    if pa.types.is_integer(kind):
        return np.asarray(column.to_numpy(), dtype=np.int64)
    if pa.types.is_floating(kind):
        return np.asarray(column.to_numpy(), dtype=np.float64)
    if is_text(kind):
        return np.asarray(column.to_numpy(), dtype=object)
    raise InvalidInput(f'{what} "{name}" is {logical_type(kind)}; labels are numbers, text or booleans', column=name)


def normalised(table: pa.Table) -> pa.Table:
    """`table` without schema metadata, with NaN as null and without columns of type null. Raises on repeated names."""
    names = table.column_names
    if len(set(names)) != len(names):
        repeated = next(name for name in names if names.count(name) > 1)
        raise InvalidInput(f'the table has two columns named "{repeated}"', column=repeated)
    made = {}
    for index, field in enumerate(table.schema):
        if pa.types.is_floating(field.type):
            column = table.column(index)
            if field.type == pa.float16():
                column = pc.cast(column, pa.float32())
            if _may_have_nan(column) and pc.any(pc.is_nan(column)).as_py():
                column = pc.if_else(pc.is_nan(column), pa.scalar(None, column.type), column)
            made[field.name] = column
        elif pa.types.is_null(field.type):
            made[field.name] = pc.cast(table.column(index), pa.string())
    return (with_columns(table, made) if made else table).replace_schema_metadata(None)


def _may_have_nan(column: pa.ChunkedArray) -> bool:
    """NumPy's minimum finds a NaN several times as fast as Arrow. It also sees whatever is stored under a null."""
    if len(column) < STRETCH_ROWS * column.num_chunks or column.type != pa.float64():
        return True
    chunks = filter(len, column.chunks)
    stored = (np.frombuffer(chunk.buffers()[1], np.float64, len(chunk), 8 * chunk.offset) for chunk in chunks)
    return any(np.isnan(values.min()) for values in stored)


def with_columns(table: pa.Table, made: dict[str, pa.Array]) -> pa.Table:
    """`table` with columns replaced in place, or appended; one new table however many columns there are."""
    names = table.column_names
    columns = [made.get(name, column) for name, column in zip(names, table.columns, strict=True)]
    present = set(names)
    added = [name for name in made if name not in present]
    return pa.table([*columns, *(made[name] for name in added)], names=[*names, *added])


def with_column(table: pa.Table, name: str, values: Any) -> pa.Table:
    """`table` with the column `name` replaced in place, or appended."""
    array = values if isinstance(values, (pa.Array, pa.ChunkedArray)) else pa.array(values)
    index = table.schema.get_field_index(name)
    return table.append_column(name, array) if index < 0 else table.set_column(index, name, array)


def label_text(value: Any) -> str:
    """A label as text: true/false for booleans, no fraction for whole numbers."""
    if isinstance(value, (bool, np.bool_)):
        return "true" if value else "false"
    if isinstance(value, float) and value.is_integer():
        return str(int(value))
    return str(value)


def count_labels(column: pa.ChunkedArray) -> dict[Any, int]:
    return {each["values"]: each["counts"] for each in decoded(column).drop_null().value_counts().to_pylist()}


def decoded(column: pa.ChunkedArray) -> pa.ChunkedArray:
    return column.cast(column.type.value_type) if pa.types.is_dictionary(column.type) else column
