"""Finds a column that has changed its scale, become constant or got a filler. No earlier value is quoted."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd

FEWEST_ROWS = 20
# Numbers are far if they are this many times larger, or smaller, than nearly all earlier ones.
FAR, FEWEST_FAR, FAR_SHARE = 5, 3, 0.05
MOVED_MEDIAN = 20
# A filler is this many usual gaps away from the nearest value.
FILLER_GAP = 20
# Up to here, whole numbers may be months, hours or weeks, which start again.
CALENDAR_VALUES = 60
RARE_SHARE, CHANCE = 0.2, 1e-4


def find_change(new: pd.Series[Any], old: pd.Series[Any], *, is_degraded: bool, is_whole: bool) -> str | None:
    """`is_whole`: these are all rows of the new table.

    `is_degraded`: the serving model does worse on the new rows, so a change that could be honest counts too.
    """
    if len(old) < FEWEST_ROWS or old.nunique(dropna=False) < 2:
        return None
    if new.nunique(dropna=False) == 1:
        if _is_stuck(new, old, is_degraded=is_degraded, is_whole=is_whole):
            return "is empty" if new.isna().all() else "has become constant"
        return None
    if all(each.dtype.kind in "iuf" for each in (new, old)):
        new, old = new.dropna().astype(float), old.dropna().astype(float)
        return _find_filler(new, old) or _find_other_scale(new.abs(), old.abs(), is_degraded) or _find_jump(new, old)
    return None


def _is_stuck(new: pd.Series[Any], old: pd.Series[Any], *, is_degraded: bool, is_whole: bool) -> bool:
    value = new.iloc[0]
    is_value = old.isna() if pd.isna(value) else old == value
    share = is_value.mean()
    if len(new) < FEWEST_ROWS / 2 or share ** len(new) > CHANCE:
        return False
    is_default = pd.isna(value) or value in (0, -1, "")
    # A year or a month is constant in every week, and a dry season has no rain.
    if _comes_in_blocks(old):
        return bool(is_default and share == 0)
    if not (is_default or is_whole) and old.nunique() <= CALENDAR_VALUES:
        return False
    longest_run = is_value.groupby((~is_value).cumsum()).sum().max()
    return bool(is_whole or is_degraded or len(new) > 3 * longest_run)


def _comes_in_blocks(values: pd.Series[Any]) -> bool:
    codes = pd.factorize(values, use_na_sentinel=False)[0]
    by_chance = np.sum((np.bincount(codes) / len(codes)) ** 2)
    return bool(np.mean(np.diff(codes) != 0) < (1 - by_chance) / 2)


def _find_filler(new: pd.Series[Any], old: pd.Series[Any]) -> str | None:
    """Finds a repeated value such as 0 or -200 that lies outside the earlier ones, and apart from all others."""
    counts = new[(new < old.min()) | (new > old.max())].value_counts()
    if counts.empty or counts.iloc[0] < max(FEWEST_ROWS / 2, FAR_SHARE * len(new)):
        return None
    value, others = counts.index[0], np.unique(pd.concat([new, old]))
    others = others[others != value]
    if len(others) < FEWEST_ROWS / 2 or np.abs(others - value).min() <= FILLER_GAP * np.median(np.diff(others)):
        return None
    return f"has the value {value:g} in {counts.iloc[0]} rows, apart from all others"


def _find_jump(new: pd.Series[Any], old: pd.Series[Any]) -> str | None:
    """Finds a unit with another zero, such as Fahrenheit. A season moves on from the earlier values without a gap."""
    if min(new.nunique(), old.nunique()) < FEWEST_ROWS or old.is_monotonic_increasing:
        return None
    margin = (old.max() - old.min()) / 2
    if new.min() > old.max() + margin or new.max() < old.min() - margin:
        side = "above" if new.min() > old.max() else "below"
        return f"has changed its scale: all its values are far {side} the earlier ones"
    return None


def _find_other_scale(new: pd.Series[Any], old: pd.Series[Any], is_degraded: bool) -> str | None:
    if len(new) < FEWEST_FAR or not old.any():
        return None
    if old.is_monotonic_increasing and old.min() <= new.min() and new.max() <= MOVED_MEDIAN * old.max():
        return None  # A counter goes on counting.
    if all((each % 1 == 0).all() and each.max() <= CALENDAR_VALUES for each in (new, old)):
        return None
    present, usual = new[new > 0], old[old > 0]
    low, middle, high = usual.quantile([0.01, 0.5, 0.99])
    far = 2 if is_degraded else FAR
    is_large, is_small = present > far * high, present < low / far
    for is_far, side in ((is_large, "larger"), (is_small, "smaller")):
        if is_far.sum() >= max(FEWEST_FAR, FAR_SHARE * len(new)):
            if is_far.mean() > 0.9:
                return _describe_factor(present.median() / middle)
            return f"has changed its scale: {is_far.sum()} values are much {side} than before"
    if len(present) >= FEWEST_ROWS and not 1 / MOVED_MEDIAN < present.median() / middle < MOVED_MEDIAN:
        return _describe_factor(present.median() / middle)
    return None


def _describe_factor(factor: float) -> str:
    times, side = float(f"{max(factor, 1 / factor):.1g}"), "larger" if factor > 1 else "smaller"
    return f"has changed its scale: its values are about {times:,.0f} times {side} than before"
