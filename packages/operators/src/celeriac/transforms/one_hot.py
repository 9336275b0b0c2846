"""One column of 0 and 1 for each value of a column."""

from __future__ import annotations

from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from .base import Need
from .by_column import Column, ColumnTransform, Spec
from .label_encode import LabelEncode


class OneHot(ColumnTransform):
    """Appends the columns `names` of each encoded column; each is 1 where the column has the value at its index.

    State: {"columns": [{"name", "dtype", "values": [...], "names": [...]}], "unknown": "zeros" | "error",
    "drop_first": bool, "keep_original": bool}.
    """

    kind = "one_hot"

    @property
    def encoder(self) -> LabelEncode:
        """Finds the index of each value, so that both encodings compare and refuse values in the same way."""
        unknown = "error" if self.state["unknown"] == "error" else "code"
        fixed = {"unknown_code": -1, "inverse": False, "suffix": None}
        return LabelEncode({"columns": self.state["columns"], "unknown": unknown, **fixed})

    @property
    def is_repeatable(self) -> bool:
        """A view never reads a column that gives no output, and so would miss its unknown values."""
        return all(map(self.outputs, self.state["columns"]))

    def indicators(self, spec: dict[str, Any]) -> dict[str, int]:
        """The columns made of one column, each with the index of its value."""
        return {name: code for code, name in enumerate(spec["names"]) if code or not self.state["drop_first"]}

    def outputs(self, spec: Spec) -> list[str]:
        return list(self.indicators(spec))

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        [codes] = self.encoder.compute(column, spec)
        return [pc.cast(pc.equal(codes, code), pa.int8()) for code in self.indicators(spec).values()]

    def takes_missing(self, need: Need) -> bool:
        return self.state["unknown"] == "zeros"
