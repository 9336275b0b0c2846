"""What the operators that prepare tables share: the choice of columns, progress, and tables made of others."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

import pyarrow as pa

from ..context import Context
from ..errors import InvalidInput
from ..tabular.columns import decoded, is_numeric, logical_type, require


def chosen_columns(ctx: Context, table: pa.Table, suits: Callable[[pa.DataType], bool], what: str) -> list[str]:
    """The parameter `columns`, or else all columns whose type suits, without `exclude`, the label and the group."""
    given, excluded, label = ctx.params["columns"] or [], ctx.params["exclude"] or [], ctx.params.get("y_col")
    require(table, [*given, *excluded, *([label] if label else [])])
    if label in given:
        raise ctx.invalid("columns", f'contains the label column "{label}"')
    group = ctx.table(0).sidecar.get("group_column")
    names = given or [field.name for field in table.schema if suits(field.type) and field.name != group]
    names = [name for name in names if name != label and name not in excluded]
    if not names:
        raise InvalidInput(f"the table has no {what} columns to work on; name them, or convert some (algo_local_cast)")
    return names


def label_column(ctx: Context, table: pa.Table) -> str:
    """The manifests cannot require y_col, since an operator with a wired transform needs none."""
    if ctx.params["y_col"] is None:
        raise ctx.invalid("y_col", "is needed, unless a fitted transform is wired to input 1")
    require(table, [ctx.params["y_col"]], "label column")
    if table.num_rows == 0:
        raise InvalidInput("the table has no rows to fit on")
    return ctx.params["y_col"]


def suffix_of(ctx: Context) -> str | None:
    return ctx.params["suffix"] if ctx.params["keep_original"] else None


def with_progress(ctx: Context, names: Sequence[str]) -> Iterator[str]:
    """The columns to fit one by one, as the first of the three stages of `fit_or_apply`."""
    for index, name in enumerate(names):
        ctx.progress(index, 3 * len(names), f"fitting {name}")
        yield name


def write_rows(
    ctx: Context, table: pa.Table, *, keeps_transforms: bool = True, lineage: dict[str, bool] | None = None
) -> None:
    """Writes output 0. Where serving cannot repeat the operator, a model's raw columns are those that leave it."""
    if not keeps_transforms and any(ctx.table(port).transforms for port in ctx.wired_ports()):
        print(
            "warning: a model trained on this table takes the columns as they are here, and does not repeat the "
            "transforms upstream; move them downstream of this operator if requests will contain raw values"
        )
    ctx.progress(1, 2, "writing", at_once=True)
    ctx.write_table(0, table, facts={"lineage": lineage or {}} | ({} if keeps_transforms else {"transforms": []}))
    ctx.metric("rows", table.num_rows)
    ctx.progress(2, 2, "written")


def family(kind: pa.DataType) -> str:
    """Columns of one family can be compared and stacked."""
    return "numeric" if is_numeric(kind) and not pa.types.is_boolean(kind) else logical_type(kind)


def key_column(table: pa.Table, name: str) -> pa.ChunkedArray:
    """A column whose values can be looked up by their hash."""
    require(table, [name])
    if pa.types.is_nested(kind := table.field(name).type):
        raise InvalidInput(f'column "{name}" is {kind}; choose one of numbers, text, booleans or dates', column=name)
    return decoded(table.column(name))


def find_common_type(kinds: Sequence[pa.DataType]) -> pa.DataType:
    """The type to which all of these distinct types widen. Raises ArrowInvalid or ArrowTypeError if there is none."""
    if len(kinds) > 1 and any(map(pa.types.is_decimal, kinds)):
        if all(pa.types.is_decimal(kind) or pa.types.is_integer(kind) for kind in kinds):
            return _find_common_decimal(kinds)
        kinds = [pa.float64() if pa.types.is_decimal(kind) else kind for kind in kinds]
    # Arrow does not widen a date to a time by itself.
    widened = [pa.timestamp("s") if pa.types.is_date(kind) and len(kinds) > 1 else kind for kind in kinds]
    return pa.unify_schemas([pa.schema({"": each}) for each in widened], promote_options="permissive").types[0]


def _find_common_decimal(kinds: Sequence[pa.DataType]) -> pa.DataType:
    """Arrow's own rule leaves an integer one digit too few. Past the widest type, the cast checks each value."""
    decimals = [integer_as_decimal(kind) if pa.types.is_integer(kind) else kind for kind in kinds]
    scale = max(kind.scale for kind in decimals)
    precision = scale + max(kind.precision - kind.scale for kind in decimals)
    if precision > 38 or any(map(pa.types.is_decimal256, kinds)):
        return pa.decimal256(min(precision, 76), scale)
    return pa.decimal128(precision, scale)


def integer_as_decimal(kind: pa.DataType) -> pa.DataType:
    """The narrowest decimal type that holds every value of an integer type."""
    return pa.decimal128(len(str(2 ** (kind.bit_width - pa.types.is_signed_integer(kind)))), 0)


def in_one_type(name: str, columns: Sequence[pa.ChunkedArray]) -> list[pa.ChunkedArray]:
    """The columns in a type that holds all their values. The type of a column without values does not count."""
    columns = [decoded(column) for column in columns]
    kinds = list(dict.fromkeys(c.type for c in columns if c.null_count < len(c))) or [columns[0].type]
    try:
        kind = find_common_type(kinds)
        return [c.cast(kind) if c.null_count < len(c) else pa.chunked_array([pa.nulls(len(c), kind)]) for c in columns]
    except (pa.ArrowInvalid, pa.ArrowTypeError) as problem:
        listed = " and ".join(map(str, kinds))
        raise InvalidInput(
            f'column "{name}" is {listed}, and neither holds all values; give it one type (algo_local_cast)',
            column=name,
        ) from problem
