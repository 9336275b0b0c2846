"""Operators that pass Series, arrays, Polars, files and objects, and report in plain text what they were given."""

import dataclasses
import datetime as dt
import enum
import os
from decimal import Decimal
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import scipy.sparse
from sklearn.feature_extraction.text import TfidfVectorizer

from celeriac import Object, StepContext, operator


class Unit(enum.Enum):
    METRE = 1


@dataclasses.dataclass
class Length:
    size: float
    unit: Unit = Unit.METRE


def write_files(name, contents):
    """`contents` is the content of a file, or a dict with those of a folder."""
    path = Path(name)
    if isinstance(contents, bytes):
        path.write_bytes(contents)
        path.chmod(0o755 if path.suffix == ".sh" else 0o644)
        return path
    path.mkdir(exist_ok=True)
    for inner, each in contents.items():
        write_files(path / inner, each)
    return path


def build(source):
    known = (Decimal, Length, TfidfVectorizer, write_files)
    names = {"dt": dt, "np": np, "pd": pd, "pl": pl, "sparse": scipy.sparse}
    return eval(source, names | {each.__name__: each for each in known})


def describe(value):
    if isinstance(value, pd.Series):
        facts = value.name, value.dtype, value.index, list(value)
    elif isinstance(value, np.ndarray):
        flags = np.isfortran(value), value.flags.writeable
        facts = value.dtype, value.shape, flags, value.tolist()
    elif isinstance(value, pl.Series):
        facts = value.name, value.dtype, value.to_list()
    elif isinstance(value, pl.DataFrame | pl.LazyFrame):
        facts = [*map(describe, value.lazy().collect())]
    elif isinstance(value, Path) and value.is_dir():
        facts = value.name, [*map(describe, sorted(value.iterdir()))]
    elif isinstance(value, Path):
        facts = value.name, os.access(value, os.X_OK), value.read_bytes()
    elif isinstance(value, TfidfVectorizer):
        facts = describe(value.transform(["red wine"]))
    elif isinstance(value, Length):
        facts = value.size, value.unit is Unit.METRE
    else:
        facts = value.toarray().tolist() if scipy.sparse.issparse(value) else value
    return f"{type(value).__name__} {facts!r}"


@operator
def send(
    sources: list[str],
) -> tuple[pd.Series, np.ndarray, pl.DataFrame, pl.LazyFrame, pl.Series, Path, Object]:
    return tuple(map(build, sources))


@operator
def forward(
    ctx: StepContext,
    series: pd.Series,
    array: np.ndarray,
    frame: pl.DataFrame,
    lazy: pl.LazyFrame,
    column: pl.Series,
    path: Path,
    anything: Object,
) -> tuple[pd.Series, np.ndarray, pl.DataFrame, pl.LazyFrame, pl.Series, Path, Object]:
    given = series, array, frame, lazy, column, path, anything
    ctx.value("seen", [*map(describe, given)])
    return given


@operator
def send_array(source: str) -> np.ndarray:
    return build(source)


@operator
def send_files(source: str) -> Path:
    return build(source)


@operator
def look_at_files(ctx: StepContext, path: Path) -> None:
    ctx.value("seen", [*map(describe, sorted(path.glob("*/*")))])


@operator
def look_at_array(ctx: StepContext, array: np.ndarray) -> dict:
    ctx.value("seen", [describe(array)])
    return {}
