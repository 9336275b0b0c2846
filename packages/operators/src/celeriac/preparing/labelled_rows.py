"""Leaves out rows without a label, which can be neither learnt from nor measured."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress

import pyarrow as pa

from ..artifacts.ancestry import trace_ancestors
from ..artifacts.lineage import is_held_out
from ..artifacts.tables import TableArtifact, read_sidecar
from ..context import Context
from ..errors import ArtifactNotFound
from ..tabular.batches import filter_batches, rebatch


class LabelledRows(TableArtifact):
    """A table whose `rows`, `read` and `batches` skip the rows without a label."""

    def __init__(self, whole: TableArtifact, has_label: pa.ChunkedArray, count: int) -> None:
        super().__init__(whole.uri, whole.sidecar)
        self._has_label, self._count = has_label, count

    @property
    def rows(self) -> int:
        return self._count

    def narrow(self, other: TableArtifact) -> LabelledRows:
        """The same rows of a table that was made of this one row by row."""
        return LabelledRows(other, self._has_label, self._count)

    def read(self, columns: Sequence[str] | None = None) -> pa.Table:
        return super().read(columns).filter(self._has_label)

    def batches(self, columns: Sequence[str] | None = None, rows: int | None = None) -> Iterator[pa.Table]:
        batches = filter_batches(super().batches(columns), self._has_label)
        return batches if rows is None else rebatch(batches, rows)


def leave_out_unlabelled(ctx: Context) -> TableArtifact:
    """Narrows input 0 to the rows that have a value in y_col, counts the others, and returns that input."""
    source = ctx.table(0)
    if missing := count_unlabelled(ctx, source):
        has_label = source.read([ctx.params["y_col"]]).column(0).is_valid()
        ctx.replace_table(0, LabelledRows(source, has_label, source.rows - missing))
    return ctx.table(0)


def count_unlabelled(ctx: Context, source: TableArtifact) -> int:
    """Reports the rows that are left out. A column without any label is left for the operator to refuse."""
    target = ctx.params.get("y_col")
    missing = next((column["nulls"] for column in source.sidecar["columns"] if column["name"] == target), 0)
    if isinstance(source, LabelledRows) or missing in (0, source.rows):
        return 0
    ctx.metric("rows_without_label", missing)
    if not _has_trainer_warned(source, target):
        message = f'Left out {missing} of {source.rows} rows because "{target}" has no value there.'
        ctx.warn("rows_without_label", message)
    return missing


def _has_trainer_warned(scored: TableArtifact, target: object) -> bool:
    """Whether these are held-out rows, and the other part of their table lacked labels too."""
    with suppress(ArtifactNotFound, KeyError):
        model = read_sidecar(scored.sidecar["model"])
        gappy = [column["name"] for column in read_sidecar(model["fitted_on"])["columns"] if column["nulls"]]
        return "imported" not in model and target in gappy and is_held_out(scored.sidecar, model)
    return False


def with_label(table: pa.Table, target: str | None) -> pa.Table:
    """The rows of a table in memory that have a label, or all of them if none has."""
    if target not in table.column_names or table.column(target).null_count in (0, table.num_rows):
        return table
    return table.filter(table.column(target).is_valid())


def settle_label(ctx: Context) -> None:
    """Fills in a y_col that an evaluation was not given, from the model that scored the table at input 0."""
    if ctx.params["y_col"] is not None:
        return
    table, target = ctx.table(0), None
    predicted = ctx.params["pre_col"] or table.sidecar.get("prediction_column") or "predict_result"
    scored = [each.table.sidecar for each in trace_ancestors(table, [predicted]) if each.table.sidecar.get("model")]
    if found := [each for each in scored if each.get("prediction_column") == predicted] or scored:
        with suppress(ArtifactNotFound):
            target = read_sidecar(found[0]["model"]).get("target")
    if target is None:
        raise ctx.invalid(
            "y_col", "no model with a known label scored this table; name the column with the true labels"
        )
    print(f'the model predicts "{target}"')
    ctx.params = ctx.params | {"y_col": target}


def evaluated_columns(ctx: Context) -> pa.Table:
    """The labels, predictions, scores, weights and groups of the scored table at input 0."""
    settle_label(ctx)
    source, params = leave_out_unlabelled(ctx), ctx.params
    score = params.get("score_col") or source.sidecar.get("score_column")
    predicted = params["pre_col"] or source.sidecar.get("prediction_column") or "predict_result"
    wanted = {params["y_col"], params["weight_col"], params["group_by"], predicted, score} - {None}
    present = source.schema.names
    if not wanted.issubset(present):
        return source.read()  # The message about an absent column lists all that the table has.
    return source.read([name for name in present if name in wanted or (score and name.startswith(f"{score}_"))])
