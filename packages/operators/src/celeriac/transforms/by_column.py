"""Transforms that make their columns from one input column at a time."""

from __future__ import annotations

import abc
from typing import Any, ClassVar, Union

import numpy as np
import pyarrow as pa

from ..errors import InvalidInput
from ..runtime.compat import zip
from ..tabular.columns import is_numeric, logical_type, numbers, refuse, with_columns
from .base import Need, Transform, merged

Spec = dict[str, Any]
Column = Union[pa.Array, pa.ChunkedArray]


class ColumnTransform(Transform):
    """State: {"columns": [{"name", "dtype", ...}]}, and either `suffix` or `keep_original`.

    A column that is not kept is replaced in its place by an output of the same name. Other outputs are appended.
    """

    # True where a missing value always gives a number.
    fills_missing: ClassVar[bool] = False
    # True where an output takes the place of another column of its name, instead of being refused.
    overwrites: ClassVar[bool] = False

    @abc.abstractmethod
    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        """One column for each name of `outputs`."""

    def outputs(self, spec: Spec) -> list[str]:
        return [spec["name"] + (self.state["suffix"] or "")]

    def list_outputs(self, spec: Spec) -> list[str]:
        return self.outputs(spec)

    def takes_missing(self, need: Need) -> bool:
        """Whether a request may send null for a column whose output is needed in this way."""
        return self.fills_missing or need["nullable"]

    @property
    def keeps_original(self) -> bool:
        return bool(self.state.get("suffix") or self.state.get("keep_original"))

    @property
    def columns(self) -> list[str]:
        return [spec["name"] for spec in self.state["columns"]]

    @property
    def is_by_column(self) -> bool:
        return all(self.outputs(spec) == [spec["name"]] for spec in self.state["columns"])

    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        specs, made = self._present(table, serving), {}
        for spec in specs:
            for name, column in zip(self.outputs(spec), self.compute(table.column(spec["name"]), spec), strict=True):
                if name in made:
                    raise InvalidInput(f'two columns would both give a column "{name}"; rename one of them first')
                made[name] = column
        replaced = set() if self.keeps_original else {spec["name"] for spec in specs}
        if not serving and not self.overwrites:  # A served row still has the columns that were dropped on the way.
            refuse(table, [name for spec in specs for name in self.outputs(spec) if name != spec["name"]], self.kind)
        table, dropped = with_columns(table, made), replaced - made.keys()
        return table.select([name for name in table.column_names if name not in dropped]) if dropped else table

    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        sources = {name: spec for spec in self.state["columns"] for name in self.outputs(spec)}

        def source(name: str, need: Need) -> tuple[str, Need]:
            if name not in sources:
                return name, need
            spec = sources[name]
            return spec["name"], {"dtype": spec["dtype"], "nullable": self.takes_missing(need)}

        return merged(source(name, need) for name, need in needed.items())


def column_spec(table: pa.Table, name: str, **fitted: Any) -> Spec:
    return {"name": name, "dtype": logical_type(table.field(name).type), **fitted}


def wrong_type(name: str, kind: pa.DataType, wanted: str) -> InvalidInput:
    return InvalidInput(
        f'column "{name}" is {logical_type(kind)}, not {wanted}; convert it first (algo_local_cast), or leave it out',
        column=name,
    )


def numbers_of(name: str, column: pa.ChunkedArray) -> np.ndarray:
    """The column as float64, with NaN where it is missing. Raises InvalidInput unless it holds numbers."""
    if not is_numeric(column.type) and column.null_count < len(column):
        raise wrong_type(name, column.type, "a number")
    return numbers(column)


def finite_numbers(name: str, column: pa.ChunkedArray) -> np.ndarray:
    """The values that are there, to fit on. Raises InvalidInput when there are none, or infinite ones."""
    values = numbers_of(name, column.drop_null())
    if len(values) == 0:
        raise InvalidInput(f'column "{name}" is missing in every row; leave it out', column=name)
    if not np.isfinite(float(values.max()) - float(values.min())):
        raise InvalidInput(f'column "{name}" has huge or infinite values; replace them first', column=name)
    return values
