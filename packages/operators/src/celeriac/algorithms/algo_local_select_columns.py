"""Keeps, drops, renames and orders columns."""

from __future__ import annotations

import re

import pyarrow as pa

from ..context import Context
from ..errors import InvalidInput
from ..table_output import write_selected
from ..tabular.columns import require
from ..transforms import Rename


def run(ctx: Context) -> None:
    shape, added = selected(ctx, ctx.table(0).schema.empty_table())
    former = {new: old for old, new in (ctx.params["rename"] or {}).items()}
    write_selected(ctx, {name: former.get(name, name) for name in shape.column_names}, added)
    ctx.metric("columns", shape.num_columns)


def selected(ctx: Context, table: pa.Table) -> tuple[pa.Table, list[str]]:
    """The table that the parameters ask for, and the URIs of the transforms that were written for it."""
    source = ctx.table(0)
    table = table.select(chosen(ctx, table))
    added = []
    rename = {old: new for old, new in (ctx.params["rename"] or {}).items() if old != new}
    if rename:
        transform = Rename({"rename": rename})
        table = transform.apply(table)
        check_unique(table)
        # Serving has to rename as well, so the renaming joins the chain (not an output: nothing is wired to it).
        added.append(ctx.write_transform("rename", transform, {"fitted_on": source.uri, "params": ctx.params}))
    order = ctx.params["order"] or []
    require(table, order, "ordered column")
    return table.select([*order, *(name for name in table.column_names if name not in order)]), added


def chosen(ctx: Context, table: pa.Table) -> list[str]:
    """Names to keep: those of include in its order and those that match regex, less exclude."""
    params, known = ctx.params, table.column_names
    include, excluded = params["include"], params["exclude"] or []
    require(table, [*(include or []), *excluded, *(params["rename"] or {})])
    names = list(include or [])
    if params["regex"] is not None:
        try:
            pattern = re.compile(params["regex"])
        except re.error as problem:
            raise ctx.invalid("regex", f"is not a regular expression: {problem}") from problem
        names += [name for name in known if pattern.fullmatch(name) and name not in names]
    elif include is None:
        names = known
    names = [name for name in names if name not in excluded]
    if not names:
        raise InvalidInput("no column is left")
    gone = [name for name in params["rename"] or {} if name not in names]
    if gone:
        raise ctx.invalid("rename", f'"{gone[0]}" is renamed but not kept')
    return names


def check_unique(table: pa.Table) -> None:
    names = table.column_names
    repeated = [name for name in names if names.count(name) > 1]
    if repeated:
        raise InvalidInput(f'two columns would be named "{repeated[0]}"', column=repeated[0])
