"""Matches the keys of a join, counts the matches, and warns where they look like an accident."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
from numpy.typing import NDArray

from ..context import Context
from ..context.optional_checks import skip_on_error
from ..tabular.columns import is_text

# The left and the right column of each key.
Keys = list[list[pa.ChunkedArray]]

# A low share of matches alone proves nothing, since a lookup table may rightly cover few rows.
NEAR_MISS_SHARE = 0.1
STRAY_REPEATS_SHARE = 0.05
JOINS = {
    "inner": "inner",
    "left": "left outer",
    "right": "right outer",
    "full": "full outer",
    "semi": "left semi",
    "anti": "left anti",
}


def matched_rows(keys: Keys, how: str) -> pa.Table:
    """The numbers of the rows that belong together. Only keys are joined, so the other columns are copied once."""
    names = [f"key{index}" for index in range(len(keys))]

    def side(index: int, name: str) -> pa.Table:
        # Arrow's hash tells -0.0 from 0.0.
        own = [pc.add(pair[index], 0.0) if pa.types.is_floating(pair[index].type) else pair[index] for pair in keys]
        return pa.table([*own, np.arange(len(own[0]))], names=[*names, name])

    rows = side(0, "left").join(side(1, "right"), names, join_type=JOINS[how], use_threads=False).drop_columns(names)
    return rows.sort_by([(name, "ascending") for name in rows.column_names])


@skip_on_error("the check of the matches")
def account_for_rows(ctx: Context, keys: Keys, rows: pa.Table) -> None:
    """Records what became of the left rows. `rows` is the result of `matched_rows`."""
    how, total = ctx.params["how"], len(keys[0][0])
    pairs = rows.drop_null()
    matches = np.bincount(pairs["left"].to_numpy(), minlength=total)
    unmatched = np.flatnonzero(matches if how == "anti" else matches == 0)
    matched, repeated = total - len(unmatched), pairs.num_rows - int(np.count_nonzero(matches))
    ctx.metric("matched_rows", matched)
    ctx.metric("unmatched_rows", len(unmatched))
    ctx.metric("matched_share", matched / total if total else None)
    ctx.metric("repeated_rows", repeated)
    if ctx.skips_verdicts or not total or not len(keys[0][1]):
        return
    near = _describe_near_misses(keys, unmatched, NEAR_MISS_SHARE * total if matched or how in ("semi", "anti") else 1)
    if not matched and how not in ("semi", "anti"):
        firsts = f"The first keys are {_show_key(keys, 0, 0)} on the left and {_show_key(keys, 1, 0)} on the right. "
        warn_of_no_match(ctx, near or f"{firsts}Check that both tables write them alike.")
    elif near:
        ctx.warn("join_keys_differ", f"{matched} of {total} left rows match on {_quote(ctx.params['keys'])}. {near}")
    if repeated:
        _warn_of_repeats(ctx, keys, pairs, matches > 1, repeated)


def warn_of_no_match(ctx: Context, advice: str) -> None:
    rows, keys = ctx.table(0).rows, _quote(ctx.params["keys"])
    ctx.warn("join_matched_nothing", f"None of the {rows} left rows has a match on {keys}. {advice}")


def _describe_near_misses(keys: Keys, unmatched: NDArray[Any], least: float) -> str | None:
    """Advice, if at least `least` more rows would match without regard to case and padding."""
    if len(unmatched) < least or not any(is_text(ours.type) for ours, _ in keys):
        return None
    loose = [[_fold(ours.take(unmatched)), _fold(theirs)] for ours, theirs in keys]
    near = matched_rows(loose, "semi")["left"]
    if len(near) < least:
        return None
    first = near[0].as_py()
    partner = matched_rows([[ours.slice(first, 1), theirs] for ours, theirs in loose], "inner")["right"][0].as_py()
    return (
        f"Ignoring case and padding would match {len(near)} more, such as {_show_key(keys, 0, unmatched[first])} and "
        f"{_show_key(keys, 1, partner)}. Trim the keys and give them one case before the join."
    )


def _warn_of_repeats(ctx: Context, keys: Keys, pairs: pa.Table, is_repeated: NDArray[Any], added: int) -> None:
    """One row to many is an ordinary join. Many to many is rarely meant, and neither is a lookup with a few twins."""
    left, right = pairs["left"].to_numpy(), pairs["right"].to_numpy()
    is_on_both = is_repeated[left] & (np.bincount(right) > 1)[right]
    if is_on_both.any():
        row, where = left[is_on_both.argmax()], "both tables"
    elif ctx.params["how"] == "left" and is_repeated.mean() < STRAY_REPEATS_SHARE:
        row, where = is_repeated.argmax(), "the right table"
    else:
        return
    ctx.warn(
        "join_repeats_rows",
        f"The join adds {added} repeated {'row' if added == 1 else 'rows'}, because values of "
        f"{_quote(ctx.params['keys'])} such as {_show_key(keys, 0, row)} are on several rows of {where}. "
        "Deduplicate the right table, or add a key.",
    )


def _fold(column: pa.ChunkedArray) -> pa.ChunkedArray:
    return pc.utf8_lower(pc.utf8_trim_whitespace(column)) if is_text(column.type) else column


def _show_key(keys: Keys, side: int, row: int) -> str:
    cells = [pair[side].slice(row, 1) for pair in keys]
    # Arrow can write times that Python cannot hold.
    return _quote((cell.cast(pa.string()) if pa.types.is_temporal(cell.type) else cell)[0].as_py() for cell in cells)


def _quote(values: Iterable[Any]) -> str:
    return ", ".join("missing" if each is None else json.dumps(str(each)[:80], ensure_ascii=False) for each in values)
