"""Operators that run inside another one, with outputs that end with it."""

from __future__ import annotations

import contextlib
import io
import os
import secrets
import tempfile
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Any

import pyarrow as pa

from ..artifacts import tables
from ..context import Context, Reporter
from ..runtime.compat import scratch_directory
from ..storage import commit, local_copies, uris
from .attempt import run_attempt

Reference = dict[str, Any]


class Scratch:
    def __init__(self, ctx: Context, folder: Path) -> None:
        self._ctx, self._folder = ctx, folder

    def table(self, table: pa.Table, facts: dict[str, Any]) -> Reference:
        outputs = commit.Outputs(self._prefix())
        with local_copies.skip_writes():
            tables.write_table(outputs.place("0"), table, facts)
        outputs.commit({})
        return {"uri": outputs.uri("0"), "type": "Table"}

    def run(
        self,
        algo_name: str,
        params: dict[str, Any],
        *inputs: Reference | None,
        report: Reporter | None = None,
        warnings: Collection[str] = (),
        defaults: dict[str, Any] | None = None,
    ) -> dict[str, Reference]:
        """The outputs by port. What the operator prints reaches the log only if its progress is wanted too.

        Its warnings with the codes in `warnings` become those of this attempt.
        """
        task = {
            **{name: getattr(self._ctx, name) for name in ("run_id", "operator_id", "attempt", "artifact_root")},
            "algo_name": algo_name,
            "params": params,
            "skips_verdicts": True,
            "datasets": {"defaults": defaults} if defaults else {},
            "inputs": {str(port): [wired] for port, wired in enumerate(inputs) if wired},
            "output_prefix": self._prefix(),
        }
        quiet = contextlib.nullcontext() if report else contextlib.redirect_stdout(io.StringIO())
        with quiet, local_copies.skip_writes():
            result = run_attempt(task, report)
        for warning in result.get("warnings", []):
            if warning["code"] in warnings:
                self._ctx.warn(**warning)
        return result["outputs"]

    @contextlib.contextmanager
    def briefly(self) -> Iterator[Scratch]:
        """A part that is removed after the block, so that the models of a thousand trials do not fill the disk."""
        with tempfile.TemporaryDirectory(dir=self._folder) as folder:
            yield Scratch(self._ctx, Path(folder))

    def _prefix(self) -> str:
        return uris.from_path(self._folder / f"trial-{secrets.token_hex(8)}")


@contextlib.contextmanager
def scratch_of(ctx: Context) -> Iterator[Scratch]:
    """For `ctx.hold`. It lies in the staging folder if that is local, where retention finds it after a kill."""
    parent: Path | str | None = os.environ.get("CELERIAC_SCRATCH_DIR")
    if uris.is_local(ctx.outputs.prefix):
        parent = uris.to_path(ctx.outputs.place("scratch")).parent
        parent.mkdir(parents=True, exist_ok=True)
    with scratch_directory("celeriac-trials-", parent) as folder:
        yield Scratch(ctx, Path(folder))
