"""The part of `ctx` that opens the artifacts at an operator's input ports."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pyarrow as pa

from ..artifacts import tables, transforms
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..errors import InvalidInput
from ..transforms import Transform
from .attempt import AttemptContext


class InputContext(AttemptContext):
    def ports(self, side: str) -> list[dict[str, Any]]:
        """The operator's `inputs` or `outputs`, as a manifest lists them."""
        return self._manifest[side]

    def has_input(self, port: int) -> bool:
        return self.reference(port) is not None

    def is_skipped(self, port: int) -> bool:
        """Whether the port has an edge from an operator that was skipped, such as a `when` branch that did not run."""
        return self._inputs.get(str(port)) == []

    def wired_ports(self) -> list[int]:
        return [spec["index"] for spec in self._manifest["inputs"] if self.has_input(spec["index"])]

    def reference(self, port: int) -> dict[str, Any] | None:
        """What is wired to a port, unread: {"uri", "type"}; None when nothing is (or an empty reference)."""
        wired = self._inputs.get(str(port)) or []
        if len(wired) > 1:
            raise InvalidInput(f"input {port} takes one artifact, {len(wired)} are wired")
        return wired[0] if wired and wired[0].get("uri") else None

    def table(self, port: int = 0) -> TableArtifact:
        """The table at a port. A model wired there stands for the table it was fitted on."""
        return self._open(port, "Table", TableArtifact)

    def replace_table(self, port: int, view: TableArtifact) -> None:
        """Makes `table(port)` return a narrowed copy of that table from now on."""
        self._opened[port, "Table"] = view

    def frame(self, port: int = 0) -> Any:
        """The table at a port as a pandas DataFrame; integer columns with missing values become Int64."""
        table = self.table(port).read()
        frame = table.to_pandas()
        for name in table.column_names:
            column = table.column(name)
            if column.null_count and pa.types.is_integer(column.type):
                frame[name] = column.to_pandas(integer_object_nulls=True).astype("Int64")
        return frame

    def model(self, port: int) -> ModelArtifact:
        return self._open(port, "Model", self._read_model)

    def _read_model(self, uri: str) -> ModelArtifact:
        model = ModelArtifact(uri)
        if "imported" not in model.sidecar:
            for change in model.list_library_changes():
                message = f"the model may answer differently than it did, because {change}. Restore that, or retrain"
                self.warn("version_changed", message)
            return model
        if model.is_uploaded and self.algo_name not in ("algo_local_model_predict", "algo_dc_model_predict"):
            raise InvalidInput(
                f"{self.algo_name} cannot use an imported model; only algo_local_model_predict or spark_predict can"
            )
        from ..imported.model import ImportedModel

        return ImportedModel(uri, model.sidecar)

    def transform(self, port: int) -> Transform:
        return self._open(port, "Transform", transforms.read_transform)

    def report_input(self, port: int) -> dict[str, Any]:
        """The sidecar of a report: {"metrics", "charts"}."""
        return self._open(port, "Report", tables.read_sidecar)

    def stored_input(self, port: int, kind: str) -> tuple[str, dict[str, Any]]:
        """The URI and the sidecar of the Files or the Object at a port."""
        return self._open(port, kind, lambda uri: (uri, tables.read_sidecar(uri)))

    def _open(self, port: int, wanted: str, reader: Callable[[str], Any]) -> Any:
        reference = self.reference(port)
        if reference is None:
            raise InvalidInput(f"input {port} ({self._port_name(port)}) is not wired")
        uri, kind = reference["uri"], reference.get("type", wanted)
        if kind == "Model" and wanted == "Table":
            uri, kind = ModelArtifact(uri).sidecar["fitted_on"], "Table"
        if kind != wanted:
            raise InvalidInput(f"input {port} ({self._port_name(port)}) takes a {wanted}, got a {kind}")
        if (port, wanted) not in self._opened:
            self._opened[port, wanted] = reader(uri)
        return self._opened[port, wanted]

    def _port_name(self, port: int) -> str:
        return next((spec["name"] for spec in self._manifest["inputs"] if spec["index"] == port), "no such port")
