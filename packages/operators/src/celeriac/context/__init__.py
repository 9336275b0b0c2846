"""What an algorithm's `run(ctx)` gets.

    def run(ctx):
        table = ctx.table(0).read()                # pyarrow.Table; ctx.frame(0) for pandas
        ctx.progress(0, 1, "working")
        ctx.write_table(0, table)                  # pyarrow.Table or pandas.DataFrame
        ctx.metric("rows_kept", table.num_rows)

Everything an operator prints goes to its log. Outputs become visible together when `run` returns.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any, TypeVar

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from .attempt import Reporter
from .outputs import OutputContext

__all__ = ["Context", "ModelArtifact", "Reporter", "TableArtifact"]

Held = TypeVar("Held")


class Context(OutputContext):
    """One attempt of one operator task: parameters, inputs, outputs, progress.

    Attributes: `params` (defaults filled in), `run_id`, `operator_id`, `attempt` (from 1), `algo_name`, `datasets`,
    `artifact_root` (URI or None), `outputs` (the staging area), `spark_connect` (where the worker wants Spark's work
    done, or None).
    """

    def __enter__(self) -> Context:
        return self

    def __exit__(self, *raised: Any) -> None:
        self._releases.__exit__(*raised)

    def hold(self, resource: Callable[[Context], AbstractContextManager[Held]]) -> Held:
        """Enters `resource(ctx)` at the first call and leaves it when `run` ends, with whatever `run` raised."""
        if resource not in self._held:
            self._held[resource] = self._releases.enter_context(resource(self))
        return self._held[resource]
