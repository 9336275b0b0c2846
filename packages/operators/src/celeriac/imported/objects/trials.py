"""Tries an object on training rows, to learn how it is called and whether it can be served."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple, NoReturn

import numpy as np
import pandas as pd
import pyarrow as pa

from ...runtime.compat import zip
from ...steps.models import UnusableModel
from ..pyfunc.answers import TOLERANCE, are_close, measure_scales
from .calling import Answers, Layout, ask, ask_frame, build_input, describe_difference, list_rows

MOST_SINGLE_ROWS = 30
ROWS_ALONE = 8
MOST_PROBED_COLUMNS = 300


class Trial(NamedTuple):
    layout: Layout
    rows: pa.Table
    answers: Answers


def find_working_layout(model: Any, layouts: Sequence[Layout], rows: pa.Table) -> Trial:
    """The first layout that the object answers in. Raises the error that it gave for the first of all."""
    errors = []
    for layout in layouts:
        try:
            return _run_trial(model, layout, rows)
        except Exception as error:
            errors.append(error)
    raise errors[0]


def _run_trial(model: Any, layout: Layout, rows: pa.Table) -> Trial:
    """The step may have trained without some rows, such as those with gaps, and the model may refuse them."""
    try:
        answers = ask(model, layout, rows)
    except Exception:
        gaps = np.sum([rows[name].is_null().to_numpy() for name in layout["features"]], axis=0)
        taken = []
        for index in np.argsort(gaps, kind="stable")[:MOST_SINGLE_ROWS]:
            with contextlib.suppress(Exception):
                ask(model, layout, rows.slice(index, 1))
                taken.append(index)
        if len(taken) < 2:
            raise
        rows = rows.take(taken)
        answers = ask(model, layout, rows)
    is_usable = np.array([value not in (None, [None]) for value in answers.values])
    if answers.probabilities is not None:
        is_usable &= np.isfinite(answers.probabilities).all(axis=1)
    if not is_usable.any():
        raise ValueError("it answers None or NaN for every row")
    return Trial(layout, rows, answers) if is_usable.all() else _run_trial(model, layout, rows.filter(is_usable))


def require_row_wise(
    answer: Callable[[pa.Table], list[Any]],
    rows: pa.Table,
    expected: list[Any],
    tolerance: float = TOLERANCE,
    rows_alone: int = ROWS_ALONE,
) -> None:
    """Rows of different callers share a batch, and any worker may answer."""
    scales = measure_scales(expected) if tolerance <= TOLERANCE else None  # A wider one is the user's own choice.
    if difference := describe_difference(expected, answer(rows), tolerance, scales):
        raise UnusableModel(
            f"the model answers {difference} when it is asked again; predict must not keep state or draw random "
            "numbers (call eval() on a PyTorch module)"
        )
    backwards = answer(rows.take(np.arange(len(rows))[::-1]))[::-1]
    chosen = range(0, len(rows), max(1, len(rows) // rows_alone))
    alone = [answer(rows.slice(index, 1))[0] for index in chosen]
    wanted = [*expected, *(expected[index] for index in chosen)]
    if difference := describe_difference(wanted, backwards + alone, tolerance, scales):
        raise UnusableModel(
            f"the model answers {difference} when a row comes alone or among other rows; predict must answer each row "
            "by itself and in order, so learn means and categories during training"
        )


class _Untouchable:
    """A cell that fails on any use."""

    def _refuse(self, *_: object) -> NoReturn:
        raise TypeError("the cell was read")

    __eq__ = __hash__ = __bool__ = __str__ = __repr__ = _refuse


def list_read_columns(model: Any, trial: Trial) -> list[str]:
    """Equal answers without a column prove little, since it may matter in rare rows. So it must be untouched too."""
    names, frame = trial.layout["features"], build_input(trial.layout, trial.rows)
    if not 1 < len(names) <= MOST_PROBED_COLUMNS:
        return names
    read = []
    for name, label in zip(names, frame.columns, strict=True):
        without, poisoned = frame.drop(columns=[label]), frame.copy()
        poisoned[label] = pd.Series([_Untouchable()] * len(frame), dtype=object)
        if answers_alike(model, trial, without) and answers_alike(model, trial, poisoned):
            frame = without
        else:
            read.append(name)
    return read or names


def is_positional(model: Any, trial: Trial) -> bool:
    """Whether the object ignores the names of its columns and relies on their order."""
    frame = build_input(trial.layout, trial.rows)
    if frame.shape[1] < 2 or trial.layout["form"] == "array":
        return bool(frame.shape[1] > 1)
    renamed = frame.set_axis([f"column {index}" for index in range(frame.shape[1])], axis=1)
    rotated = frame.iloc[:, np.roll(range(frame.shape[1]), 1)]
    return answers_alike(model, trial, renamed) and not answers_alike(model, trial, rotated)


def answers_alike(model: Any, trial: Trial, frame: pd.DataFrame) -> bool:
    try:
        return are_close(list_rows(ask_frame(model, trial.layout["form"], frame)), list_rows(trial.answers), 1e-9)
    except Exception:
        return False
