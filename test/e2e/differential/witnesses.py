"""Operators that report what they were given. They report in plain text, which no conversion under test changes.

Some return an empty report, because an operator without outputs is never cached.
"""

import datetime as dt
import decimal
import os
import random
import string
import sys
import time
import warnings
from decimal import Decimal
from zoneinfo import ZoneInfo

import numpy as np
import pandas as pd
import sklearn

from celeriac import StepContext, operator

NOTES = []


def patch_library():
    string.octdigits = "patched"


def evaluate(source, **more):
    modules = {
        each.__name__: each
        for each in (decimal, os, random, sklearn, sys, time, warnings)
    }
    names = {"dt": dt, "np": np, "pd": pd, "Decimal": Decimal, "ZoneInfo": ZoneInfo}
    return eval(
        source,
        modules | names | {"NOTES": NOTES, "patch_library": patch_library} | more,
    )


def describe_cells(cells):
    kind = cells.dtype
    if isinstance(kind, pd.CategoricalDtype):
        kind = (list(kind.categories), kind.ordered)
    return f"{kind!r} {list(cells)!r}"


def describe_frame(rows, is_exact):
    lines = [f"index {list(rows.index.names)} {describe_cells(rows.index)}"]
    if is_exact:
        lines.append(
            f"{type(rows.index).__name__} {getattr(rows.index, 'freq', None)} {list(rows.columns.names)}"
        )
    return [
        *lines,
        *(f"{name!r} {describe_cells(cells)}" for name, cells in rows.items()),
    ]


def describe_process():
    return [
        f"decimal precision {decimal.getcontext().prec}",
        f"variable {os.environ.get('DISTURBED')}",
        f"zone is changed {time.localtime().tm_gmtoff == 20700}",
        f"numpy {np.geterr()} {np.get_printoptions()['precision']}",
        f"pandas {pd.get_option('display.precision')}",
        f"scikit-learn {sklearn.get_config()['transform_output']}",
        f"warnings are errors {'disturbed' in str(warnings.filters)}",
        f"recursion is changed {sys.getrecursionlimit() == 4321}",
        f"global {NOTES}",
        f"library {string.octdigits}",
    ]


@operator
def begin() -> dict:
    return {}


@operator
def emit(ctx: StepContext, sources: list[str]) -> dict:
    for at, source in enumerate(sources):
        ctx.value(f"v{at}", evaluate(source))
    ctx.value("all", [evaluate(source) for source in sources])
    return {}


@operator
def measure(sources: list[str]) -> dict:
    return {f"v{at}": evaluate(source) for at, source in enumerate(sources)}


@operator
def look(ctx: StepContext, values: list) -> dict:
    ctx.value("seen", [repr(value) for value in values])
    return {}


@operator
def look_at_hinted(
    ctx: StepContext,
    share: float,
    count: int,
    day: dt.date,
    at: dt.datetime,
    table: dict,
) -> dict:
    ctx.value("seen", [repr(value) for value in (share, count, day, at, table)])
    return {}


@operator
def disturb(ctx: StepContext, sources: list[str]) -> dict:
    ctx.value("seen", describe_process())
    for source in sources:
        evaluate(source)
    return {}


@operator(cache=False)
def roll(ctx: StepContext, number: int) -> None:
    ctx.value("rolled", [f"random {random.random()}", f"numpy {np.random.random()}"])
    random.seed(1)
    np.random.seed(1)


@operator
def make(
    sources: list[str],
) -> tuple[pd.DataFrame, pd.DataFrame, pd.DataFrame, pd.DataFrame]:
    return tuple(evaluate(source) for source in sources)


@operator
def change(
    ctx: StepContext,
    a: pd.DataFrame,
    b: pd.DataFrame,
    c: pd.DataFrame,
    d: pd.DataFrame,
    sources: list[str],
    is_exact: bool,
    disturbance: str = "None",
) -> tuple[pd.DataFrame, pd.DataFrame, pd.DataFrame, pd.DataFrame]:
    frames = (a, b, c, d)
    ctx.value(
        "seen",
        [
            *describe_process(),
            *(line for rows in frames for line in describe_frame(rows, is_exact)),
        ],
    )
    changed = tuple(
        evaluate(source, rows=rows) for source, rows in zip(sources, frames)
    )
    evaluate(disturbance)
    return changed
