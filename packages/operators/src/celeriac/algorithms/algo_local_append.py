"""Puts the rows of up to four tables below one another. The tables of skipped branches are left out."""

from __future__ import annotations

import pyarrow as pa

from ..artifacts.transforms import read_transform
from ..context import Context
from ..errors import InvalidInput, did_you_mean
from ..preparing.preparation import in_one_type, write_rows
from ..tabular.columns import refuse
from ..tabular.decimals import describe_rounding


def run(ctx: Context) -> None:
    if not ctx.wired_ports():
        ctx.skip("all of its inputs were skipped")
    ctx.progress(0, 2, "appending")
    tables = {f"t{port + 1}": ctx.table(port).read() for port in ctx.wired_ports()}
    out = pa.table({name: stacked(name, list(tables.values())) for name in kept_names(ctx, tables)})
    floats = {field.name for field in out.schema if pa.types.is_floating(field.type)}
    for table in tables.values():
        for name in table.column_names:
            if name in floats and (loss := describe_rounding(name, table[name])):
                ctx.warn("value_rounded", f"{loss}; make the column a decimal in all tables")
    if source := ctx.params["source_col"]:
        refuse(out, [source], "source_col")
        out = out.append_column(source, pa.chunked_array([pa.repeat(name, t.num_rows) for name, t in tables.items()]))
    first, *others = (
        [(t.kind, t.state) for t in map(read_transform, ctx.table(p).transforms)] for p in ctx.wired_ports()
    )
    write_rows(ctx, out, keeps_transforms=all(chain == first for chain in others))


def kept_names(ctx: Context, tables: dict[str, pa.Table]) -> list[str]:
    names = list(dict.fromkeys(name for table in tables.values() for name in table.column_names))
    if ctx.params["unmatched"] == "fill":
        return names
    for port, table in tables.items():
        own = set(table.column_names)
        absent = [name for name in names if name not in own]
        if absent and ctx.params["unmatched"] == "error":
            raise InvalidInput(
                f'{port} has no column "{absent[0]}": rename one, or set unmatched to fill or drop'
                + did_you_mean(absent[0], table.column_names),
                missing=absent,
            )
        names = [name for name in names if name in own]
    if not names:
        raise InvalidInput("the tables have no column in common")
    return names


def stacked(name: str, tables: list[pa.Table]) -> pa.ChunkedArray:
    absent = [table.schema.get_field_index(name) < 0 for table in tables]
    parts = [pa.chunked_array([pa.nulls(t.num_rows)]) if absent[i] else t.column(name) for i, t in enumerate(tables)]
    parts = in_one_type(name, parts)
    return pa.chunked_array([chunk for part in parts for chunk in part.chunks], parts[0].type)
