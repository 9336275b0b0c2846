"""Replaces the listed values of a column, and keeps all others."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.expressions import cast_to_text, fit_expressions, quote_cell, quote_column, quote_operand, quote_value
from ..preparing.fitting import fit_or_apply
from ..transforms.derive import Derive


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, Derive)


def fit(ctx: Context, table: pa.Table) -> Derive:
    column = quote_column(table, ctx.params["column"])
    field = table.field(ctx.params["column"])
    replacements: dict[str, object] = {}
    for each in ctx.params["replacements"]:
        old = quote_operand(ctx, "replacements", field, each["from"])
        if old in replacements:
            raise ctx.invalid("replacements", f"lists {each['from']!r} twice; remove one of them")
        replacements[old] = each.get("to")
    cells = ["NULL" if new is None else quote_cell(field.type, new) for new in replacements.values()]
    # Only text can hold new values of another kind beside the values that stay.
    *results, kept = (
        [*cells, column] if all(cells) else cast_to_text([*map(quote_value, replacements.values()), column])
    )
    cases = " ".join(f"WHEN {column} = {old} THEN {results[index]}" for index, old in enumerate(replacements))
    return fit_expressions(table, [(field.name, f"CASE {cases} ELSE {kept} END")])
