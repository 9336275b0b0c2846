"""Notices rows that are ordered in time and resemble their neighbours, so that a random split flatters a model."""

from __future__ import annotations

import re
import warnings
from collections.abc import Iterator

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.ancestry import load_ancestor
from ..artifacts.copies import Array
from ..artifacts.tables import TableArtifact
from ..tabular.columns import decoded, is_numeric, is_text, logical_type
from .attempt import AttemptContext
from .optional_checks import skip_on_error
from .review import CHECKED, FAILED, PRECEDED, TIME

HEAD_ROWS, FEWEST_ROWS, LEAST_RESEMBLANCE = 20_000, 100, 0.5
_DATE = re.compile(r"\d{4}[-/]\d\d?[-/]\d\d?|\d\d?[-/.]\d\d?[-/.]\d{4}")


@skip_on_error("the order in time")
def judge_time_order(ctx: AttemptContext, trained: TableArtifact, held: TableArtifact | None) -> None:
    """Without `held`, the rows are cut into random folds."""
    is_preceded = ctx.has_warned("evaluated_on_training_rows") or ctx.has_warned("copied_rows")
    ctx.review.checks[TIME], label = PRECEDED if is_preceded else FAILED, ctx.params["y_col"]
    if is_preceded:
        return
    names = [name for name in _list_dates(trained) if name != label and (held is None or name in held.schema.names)]
    for name in names if label in trained.schema.names else ():
        if held is not None:
            known, asked = (_read_times(each, name, HEAD_ROWS * each.rows // trained.rows) for each in (trained, held))
            if np.mean((asked > np.nanmin(known)) & (asked < np.nanmax(known))) < 0.5:
                continue
        # A user's split may have shuffled the rows, so its input is tried too.
        tables = [trained, *load_ancestor(trained).sources[:1]]
        if any(_resembles_neighbours(each, name, label) for each in tables if {name, label} <= {*each.schema.names}):
            ctx.warn(
                "split_ignores_time",
                f'Rows that are close in "{name}" have similar labels, and were held out at random, so later rows may '
                f'score worse. To predict the future, split by time: set time to "{name}" (train: --time-col).',
            )
            break
    ctx.review.checks[TIME] = CHECKED if names else "no date column"


def _list_dates(table: TableArtifact) -> Iterator[str]:
    preview = table.sidecar.get("preview", {})
    rows = preview.get("rows", [])
    shown = {name: [row[place] for row in rows] for place, name in enumerate(preview["columns"] if rows else [])}
    for field in table.schema:
        if logical_type(field.type) == "datetime":
            yield field.name
        elif is_text(field.type):
            cells = [cell for cell in shown.get(field.name, []) if cell and cell.strip()] or _read_first(
                table, field.name
            )
            # A few cells may hold a word such as "unknown".
            if 2 * sum(bool(_DATE.match(cell.strip())) for cell in cells) > len(cells):
                yield field.name


def _read_first(table: TableArtifact, name: str) -> list[str]:
    """The first texts of a column whose preview has none."""
    head = next(table.batches([name], HEAD_ROWS), None)
    return [] if head is None else list(decoded(head.column(0)).drop_null()[:20].to_pylist())


def _read_times(table: TableArtifact, name: str, rows: int) -> Array:
    """The first times as numbers. Text is read with the day or the month first, whichever fits more cells."""
    cells = decoded(next(table.batches([name], max(rows, 1))).column(0)).to_pandas()
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        readings = [pd.to_datetime(cells, errors="coerce", utc=True, dayfirst=each) for each in (False, True)]
    return np.asarray((max(readings, key=pd.Series.count) - pd.Timestamp(0, tz="UTC")).dt.total_seconds())


def _resembles_neighbours(table: TableArtifact, name: str, label: str) -> bool:
    times, labels = _read_times(table, name, HEAD_ROWS), decoded(next(table.batches([label], HEAD_ROWS)).column(0))
    ranks = np.asarray(pc.rank(labels, tiebreaker="dense"), dtype=np.int64)
    is_amount = is_numeric(labels.type) and not pa.types.is_boolean(labels.type) and ranks.max() > 20
    # Equal times are shuffled, because the table may be sorted by its label.
    orders = [np.lexsort((np.random.default_rng(0).random(len(times)), times))[: np.count_nonzero(~np.isnan(times))]]
    if is_amount and _is_in_time_order(times, ranks):
        orders.append(np.arange(len(times)))
    for y in (ranks[order] for order in orders if len(order) >= FEWEST_ROWS):
        if is_amount:
            near, usual = np.mean(np.diff(y) ** 2), 2 * y.var()
        else:
            near, usual = np.mean(np.diff(y) != 0), 1 - np.sum((np.bincount(y) / len(y)) ** 2)
        if near < (1 - LEAST_RESEMBLANCE) * usual:
            return True
    return False


def _is_in_time_order(times: Array, ranks: Array) -> bool:
    """Several series may follow each other, and another column may hold the hours of a date."""
    steps = np.diff(times)
    later, earlier = np.count_nonzero(steps > 0), np.count_nonzero(steps < 0)
    within = np.diff(ranks)[steps == 0]
    is_sorted_by_label = len(within) > len(steps) / 5 and (np.all(within >= 0) or np.all(within <= 0))
    return bool(later >= 20 and later > 4 * earlier and not is_sorted_by_label)
