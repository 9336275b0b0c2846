"""Runs Spark operators against a temporary artifact root."""

from __future__ import annotations

import json
import uuid
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq

from celeriac.runtime.compat import pairwise
from celeriac.storage import uris
from workspace import Reference, Result, Workspace


class SparkWorkspace(Workspace):
    """Gives each task a Connect session of its own, as a worker does; a classic session without `remote`."""

    def __init__(self, root: Path, remote: str | None) -> None:
        super().__init__(root)
        self.remote = remote

    def task(self, algo_name: str, params: dict[str, Any], *inputs: Reference | None, **more: Any) -> dict[str, Any]:
        if self.remote is not None:
            more.setdefault("spark", {"remote": self.remote, "session_id": str(uuid.uuid4()), "tag": "attempt-1"})
        return super().task(algo_name, params, *inputs, **more)

    def table_in_parts(self, columns: dict[str, list[Any]] | pa.Table, *cuts: int) -> Reference:
        """A committed table whose files begin at the rows 0 and `cuts`."""
        reference = self.table(columns)
        folder = uris.to_path(reference["uri"])
        table, files = pq.read_table(folder / "table.parquet"), []
        for start, end in pairwise([0, *cuts, table.num_rows]):
            files.append(f"part-{start}-{end}.parquet")
            pq.write_table(table[start:end], folder / files[-1])
        (folder / "table.parquet").unlink()
        sidecar = folder / "sidecar.json"
        sidecar.write_text(json.dumps(json.loads(sidecar.read_bytes()) | {"files": files}))
        return reference

    def twins(self, name: str, params: dict[str, Any], *inputs: Reference | None) -> tuple[Result, Result]:
        """The results of `algo_dc_<name>` and `algo_local_<name>`."""
        return self.run(f"algo_dc_{name}", params, *inputs), self.run(f"algo_local_{name}", params, *inputs)
