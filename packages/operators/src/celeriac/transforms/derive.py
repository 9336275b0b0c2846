"""Columns computed by expressions."""

from __future__ import annotations

import functools

import pyarrow as pa

from ..sql.evaluation import evaluate
from ..sql.expression import Expression, parse
from ..tabular.columns import logical_type, with_column
from .base import Need, Transform, merged


class Derive(Transform):
    """State: {"columns": [{"name", "expression", "inputs": {column: its Arrow type in training}}]}.

    Each expression sees the columns that those before it have made, and may replace a column.
    """

    kind = "derive"

    @property
    def columns(self) -> list[str]:
        read, made = [], set()
        for spec in self.state["columns"]:
            read += [name for name in spec["inputs"] if name not in made]
            made.add(spec["name"])
        return list(dict.fromkeys(read))

    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        for name, expression, inputs in self._steps:
            if not serving or inputs.keys() <= set(table.column_names):
                table = with_column(table, name, evaluate(expression, table, inputs))
            elif name in table.column_names:  # Later steps must not take the old column for the new one.
                table = table.drop_columns([name])
        return table

    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        for made, expression, inputs in reversed(self._steps):
            needs: list[tuple[str, Need]] = []
            for name, need in needed.items():
                if name != made:
                    needs.append((name, need))
                    continue
                for source, kind in inputs.items():
                    nullable = need["nullable"] or source not in expression.strict_columns
                    needs.append((source, {"dtype": logical_type(pa.type_for_alias(kind)), "nullable": nullable}))
            needed = merged(needs)
        return needed

    @functools.cached_property
    def _steps(self) -> list[tuple[str, Expression, dict[str, str]]]:
        return [(spec["name"], parse(spec["expression"]), spec["inputs"]) for spec in self.state["columns"]]
