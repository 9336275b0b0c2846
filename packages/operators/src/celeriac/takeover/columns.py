"""Finds a column that has changed its scale or become constant. Messages quote no value of the earlier rows."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd

FEWEST_ROWS = 20
# Numbers are far if they are this many times larger, or smaller, than nearly all earlier ones.
FAR, FEWEST_FAR, FAR_SHARE = 5, 3, 0.05
MOVED_MEDIAN = 20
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
        return _find_other_scale(new.dropna().abs().astype(float), old.dropna().abs().astype(float), is_degraded)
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
    for is_far in (is_large, is_small):
        if is_far.sum() >= max(FEWEST_FAR, FAR_SHARE * len(new)):
            return _describe_factor(present[is_far].median() / middle, "" if is_far.mean() > 0.9 else "some of its ")
    if len(present) >= FEWEST_ROWS and not 1 / MOVED_MEDIAN < present.median() / middle < MOVED_MEDIAN:
        return _describe_factor(present.median() / middle, "")
    if (new == 0).sum() >= max(FEWEST_FAR, RARE_SHARE * len(new)) and old.min() > middle / FAR:
        return "has zeros where it never had a small number"
    return None


def _describe_factor(factor: float, which: str) -> str:
    size = f"{float(f'{max(factor, 1 / factor):.1g}'):,.0f} times {'larger' if factor > 1 else 'smaller'}"
    return f"has changed its scale: {which or 'its '}values are about {size} than before"
