"""The output of an operator: a table, a report, a model, a transform or a deployment."""

from __future__ import annotations

import io
import os
import tempfile
import warnings
from pathlib import Path
from typing import TYPE_CHECKING

from ..errors import InvalidInput
from . import frames
from .display import Card, Displayed
from .errors import CeleriacError, Json
from .figures import draw_curve
from .transport import Transport

if TYPE_CHECKING:
    import pandas as pd
    import pyarrow as pa


class Output(Displayed):
    def __init__(self, transport: Transport, path: str) -> None:
        self._transport = transport
        self._path = path
        self._view = transport.get(path)
        self.type: str = self._view["type"]
        self.rows: int | None = self._view["rows"]
        self.sidecar: Json = self._view["sidecar"]
        self.metrics: dict[str, float | None] = self.sidecar.get("metrics") or {}
        self.charts: list[Json] = self.sidecar.get("charts") or []

    def to_pandas(self) -> pd.DataFrame:
        """The whole table. Integers and booleans with missing values get pandas' nullable types.

        With `frames="pandas"`, the output of a Python operator is the frame that it returned.
        """
        from ..dataframes import frame_notes
        from ..dataframes.frame_packing import build_frame

        table, notes = self.to_arrow(), frame_notes.read_shared_notes(self.sidecar)
        if not notes.get("is_pandas"):
            return frames.to_pandas(table)
        if frame_notes.HASH_FACT in self.sidecar:
            file = io.BytesIO()
            self._transport.download(f"{self._download_path()}?format=frame", file)
            notes = frame_notes.parse_file(file.getvalue())
        for loss in notes.get("losses", []):
            warnings.warn(loss, stacklevel=2)
        try:
            return build_frame(table, notes)
        except InvalidInput as problem:
            raise CeleriacError(f"{problem.message}, or read the plain table with to_arrow()") from None

    def to_arrow(self) -> pa.Table:
        import pyarrow.parquet as pq

        with tempfile.TemporaryFile() as file:
            self._transport.download(self._download_path(), file)
            return pq.ParquetFile(file).read()

    def download(self, path: str | os.PathLike[str]) -> Path:
        """Saves a table as a Parquet file, without holding it in memory. The file appears once it is complete."""
        target = Path(path)
        partial = target.with_name(f".{target.name}.{os.getpid()}.part")
        try:
            with partial.open("wb") as file:
                self._transport.download(self._download_path(), file)
            return partial.replace(target)
        finally:
            partial.unlink(missing_ok=True)

    def _download_path(self) -> str:
        if self.type != "Table":
            name = self._view["operator_id"]
            raise CeleriacError(f"this output of {name} is a {self.type}, not a table; read its metrics or sidecar")
        return f"{self._path}/download"

    def _describe(self) -> Card:
        size = "" if self.rows is None else f": {self.rows} rows"
        card = Card(f"{self.type} of {self._view['operator_id']}{size}")
        if preview := self._view["preview"]:
            card.add_table(preview["columns"], preview["rows"][:10])
        card.add_table(["metric", "value"], list(self.metrics.items()))
        for chart in self.charts:
            if chart["kind"] == "curve":
                card.add_figure(draw_curve(chart))
        for chart in self.charts:
            if chart["kind"] == "bar":
                card.add_line(chart["title"]).add_table([chart["x"], chart["y"]], chart["bars"])
            elif chart["kind"] == "table":
                card.add_line(chart["title"]).add_table(chart["columns"], chart["rows"])
            elif chart["kind"] == "matrix":
                rows = [[label, *values] for label, values in zip(chart["rows"], chart["values"], strict=False)]
                card.add_line(chart["title"]).add_table(["", *chart["columns"]], rows)
        return card
