"""The output of an operator: a table, a report, a model, a transform, a deployment, files or an object."""

from __future__ import annotations

import atexit
import io
import os
import shutil
import tempfile
import warnings
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

from ..errors import InvalidInput, OperatorError
from . import frames
from .display import Card, Displayed
from .errors import CeleriacError, Json, needs_full_wheel, require_pickle_consent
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

    @needs_full_wheel("to_pandas", "download")
    def to_pandas(self) -> pd.DataFrame:
        """The whole table. Integers and booleans with missing values get pandas' nullable types.

        With `frames="pandas"`, the output of a Python operator is the frame that it returned.
        """
        from ..dataframes import frame_notes

        if self.type != "Table" or not frame_notes.read_shared_notes(self.sidecar).get("is_pandas"):
            return frames.to_pandas(self.to_arrow())
        return self._build_table("pandas")

    @needs_full_wheel("to_numpy", "download")
    def to_numpy(self) -> Any:
        """The array that the operator returned. Any other table gives a matrix, or a vector if it has one column."""
        return self._build_table("numpy")

    @needs_full_wheel("to_polars", "download")
    def to_polars(self) -> Any:
        return self._build_table("polars")

    @needs_full_wheel("load", "download")
    def load(self, *, allow_pickle: bool = False) -> Any:
        """The table, path or object as the operator returned it. A path is deleted when this process ends.

        An Object or a Model needs `allow_pickle=True`, because loading it runs its author's code on your machine.
        """
        if self.type == "Files":
            atexit.register(shutil.rmtree, folder := tempfile.mkdtemp(prefix="celeriac-output-"), ignore_errors=True)
            return self.download(Path(folder, Path(self.sidecar["name"]).name))
        if self.type not in ("Object", "Model"):
            return self._build_table(None)
        name = self._view["operator_id"]
        require_pickle_consent(f"this output of {name}", allow_pickle)
        if self.type == "Model":
            from .results.loaded_models import ModelCopy

            url = f"{self._path}/download?format=file"
            return ModelCopy().load_output(lambda file: self._transport.download(url, file), self.sidecar)
        from ..steps.objects import Pickled, load_object

        with tempfile.TemporaryDirectory() as folder:
            path = self.download(Path(folder, "object.pkl"))
            try:
                return load_object(Pickled(name, path, self.sidecar["class_name"], self.sidecar["versions"]))
            except InvalidInput as problem:
                raise CeleriacError(problem.message) from None

    def _build_table(self, container: str | None) -> Any:
        from ..dataframes import frame_notes
        from ..dataframes.containers import build_container, find_container

        table, notes = self.to_arrow(), frame_notes.read_shared_notes(self.sidecar)
        if frame_notes.HASH_FACT in self.sidecar:
            file = io.BytesIO()
            self._transport.download(f"{self._download_path()}?format=frame", file)
            notes = frame_notes.parse_file(file.getvalue())
        for loss in notes.get("losses", []):
            warnings.warn(loss, stacklevel=2)
        try:
            return build_container(table, {**notes, "is_pandas": True}, container or find_container(notes))
        except InvalidInput as problem:
            raise CeleriacError(f"{problem.message}, or read the plain table with to_arrow()") from None

    @needs_full_wheel("to_arrow", "download")
    def to_arrow(self) -> pa.Table:
        import pyarrow.parquet as pq

        with tempfile.TemporaryFile() as file:
            self._transport.download(self._download_path(), file)
            return pq.ParquetFile(file).read()

    def download(self, path: str | os.PathLike[str]) -> Path:
        """Saves a table as Parquet, Files as the file or folder, or an Object as its pickle.

        Nothing is held in memory, and `path` appears once it is complete.
        """
        target = Path(path)
        if self.type in ("Files", "Object"):
            return self._download_stored(target)
        if target.suffix.lower() in (".csv", ".xlsx"):
            advice = "use `celeriac outputs download` for CSV or Excel"
            warnings.warn(f"{target.name} is written as Parquet; {advice}", stacklevel=2)
        partial = target.with_name(f".{target.name}.{os.getpid()}.part")
        try:
            with partial.open("wb") as file:
                self._transport.download(self._download_path(), file)
            return partial.replace(target)
        finally:
            partial.unlink(missing_ok=True)

    def _download_stored(self, target: Path) -> Path:
        from ..storage.folders import Stored, restore_path

        if target.exists() and target.is_dir() != self.sidecar["is_folder"]:
            raise CeleriacError(f"{target} is a {'folder' if target.is_dir() else 'file'}; name a new path")
        if target.is_dir() and any(target.iterdir()):
            raise CeleriacError(f"{target} is not empty; name a new folder")
        url, stored = f"{self._path}/download?format=file", cast(Stored, self.sidecar)
        with tempfile.TemporaryDirectory(prefix=".celeriac-", dir=target.absolute().parent) as folder:
            try:
                partial = restore_path(lambda file: self._transport.download(url, file), stored, Path(folder, "part"))
            except OperatorError as problem:
                raise CeleriacError(problem.message) from None
            return partial.replace(target)

    def _download_path(self) -> str:
        if self.type != "Table":
            name = self._view["operator_id"]
            if self.type in ("Files", "Object"):
                raise CeleriacError(f"this output of {name} is not a table; use load() or download(path)")
            advice = "read its .metrics, or its description in .sidecar"
            if self.type == "Model":
                advice = "deploy it and call run.model.predict, or get its object with load(allow_pickle=True)"
            raise CeleriacError(f"this output of {name} is a {self.type}, not a table; {advice}")
        return f"{self._path}/download"

    def _describe(self) -> Card:
        size = "" if self.rows is None else f": {self.rows} rows"
        card = Card(f"{self.type} of {self._view['operator_id']}{size}")
        if preview := self._view["preview"]:
            card.add_table(preview["columns"], preview["rows"][:10])
        if self.type == "Object":
            card.add_line(self.sidecar["class_name"])
        card.add_table(["file", "bytes"], self.sidecar.get("listing", [])[:20])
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
