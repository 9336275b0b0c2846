"""Finds out how a model can repeat a step, by calling it again on a few rows. It runs where the step's code runs.

A step gets the whole table, but a request should bring only the columns that the code reads. The same calls show
whether the step really treats each row on its own.
"""

from __future__ import annotations

import contextlib
import io
from collections.abc import Callable
from typing import Any, TypedDict

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..compat import NotRequired
from ..errors import OperatorError

SAMPLE_ROWS = 32
SINGLE_ROWS = 3
CONFIRMED_ROWS = 2_000
# Columns that are still undecided after this many calls count as read.
MOST_TRIALS = 100
MOST_COLUMNS_PROBED_ALONE = 40
TOLERANCE = 1e-9


class Read(TypedDict):
    """A column that the step reads."""

    name: str
    takes_nulls: bool
    nulls: list[str]  # The outputs that are missing where this column is.
    affects: NotRequired[list[str]]  # The new or changed columns that it was seen to change. Absent if not probed.
    blank: NotRequired[pa.Table]  # One cell that the code accepts in its place.


class Findings(TypedDict):
    makes: list[str]  # The columns that the step adds or changes.
    reads: list[Read]
    fault: str | None  # Why a model cannot repeat the step.


def probe_step(step: Callable[[pa.Table], pa.Table], table: pa.Table, output: pa.Table, text: str) -> Findings:
    """`output` is what `step` gave for `table`. `text` is its code, where the columns that it reads tend to appear."""
    makes = [name for name in output.column_names if not _is_passed_on(name, table, output)]
    everything: list[Read] = [{"name": name, "takes_nulls": True, "nulls": []} for name in table.column_names]
    if output.num_rows != table.num_rows:
        fault = f"it returns {output.num_rows} rows for {table.num_rows}"
        return {"makes": makes, "reads": everything, "fault": fault}
    if table.num_rows == 0:
        return {"makes": makes, "reads": everything, "fault": None}
    with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
        probe = _Probe(step, table, output, makes)
        if found := probe.find_fault():
            return {"makes": makes, "reads": everything, "fault": found}
        return {"makes": makes, "reads": probe.describe(probe.find_read_columns(text)), "fault": None}


class _Probe:
    def __init__(self, step: Callable[[pa.Table], pa.Table], table: pa.Table, output: pa.Table, makes: list[str]):
        self._step, self._table, self._makes = step, table, makes
        # The rows are shuffled, so that a step which sorts them or looks at its neighbours gives itself away.
        drawn = np.random.default_rng(0).choice(table.num_rows, min(table.num_rows, CONFIRMED_ROWS), replace=False)
        gaps = {pc.index(column.is_null(), True).as_py() for column in table.columns if column.null_count}
        few = np.array([*drawn[:SAMPLE_ROWS], *sorted(gaps)[:SAMPLE_ROWS]])
        self._sample, self._expected = table.take(few), output.take(few)
        self._many, self._many_expected = table.take(drawn), output.take(drawn)

    def find_fault(self) -> str | None:
        last = self._sample.num_rows - 1
        singles = [slice(row, row + 1) for row in {*range(min(SINGLE_ROWS, last)), last}]
        for rows in (slice(None), *singles):
            try:
                got = self._step(self._sample[rows])
            except OperatorError as error:
                return f"it fails on a few of the rows ({error})"
            if differing := _list_differences(got, self._expected[rows], self._expected.column_names):
                return f'a row gets another "{differing[0]}" alone or among other rows than in the whole table'
        return None

    def find_read_columns(self, text: str) -> list[str]:
        """Leaves out groups of columns, and halves each group that the step cannot do without."""
        names = self._table.column_names
        unread: set[str] = set()
        groups = [[name for name in names if name not in text], [name for name in names if name in text]]
        for trial, group in enumerate(groups):
            if not group or trial > MOST_TRIALS:
                continue
            if self._works_without(unread.union(group), self._sample, self._expected):
                unread.update(group)
            elif len(group) > 1:
                groups += [group[: len(group) // 2], group[len(group) // 2 :]]
        if unread and not self._works_without(unread, self._many, self._many_expected):
            return list(names)
        return [name for name in names if name not in unread]

    def describe(self, names: list[str]) -> list[Read]:
        if len(names) <= MOST_COLUMNS_PROBED_ALONE:
            return [self._describe_column(name) for name in names]
        got = self._try(_with_nulls(self._sample, names))
        return [
            {"name": name, "takes_nulls": got is not None or self._table[name].null_count > 0, "nulls": []}
            for name in names
        ]

    def _describe_column(self, name: str) -> Read:
        blanked = self._try(_with_nulls(self._sample, [name]))
        rolled = self._try(_replace(self._sample, name, self._sample[name].take(np.roll(range(len(self._sample)), 1))))
        read: Read = {"name": name, "takes_nulls": blanked is not None or self._table[name].null_count > 0, "nulls": []}
        if blanked is not None:
            read["nulls"] = [each for each in blanked.column_names if blanked[each].null_count == blanked.num_rows]
        if rolled is not None:
            results = [rolled] if blanked is None else [rolled, blanked]
            read["affects"] = sorted(
                {n for got in results for n in _list_differences(got, self._expected, self._makes)}
            )
            one = self._sample.select([name]).take([0])
            read["blank"] = one if blanked is None else _with_nulls(one, [name])
        return read

    def _works_without(self, absent: set[str], rows: pa.Table, expected: pa.Table) -> bool:
        got = self._try(rows.select([name for name in rows.column_names if name not in absent]))
        compared = [name for name in expected.column_names if name in self._makes or name not in absent]
        return got is not None and not _list_differences(got, expected, compared)

    def _try(self, rows: pa.Table) -> pa.Table | None:
        try:
            got = self._step(rows)
        except OperatorError:
            return None
        return got if got.num_rows == rows.num_rows else None


def _is_passed_on(name: str, table: pa.Table, output: pa.Table) -> bool:
    if name not in table.column_names or table.num_rows != output.num_rows:
        return False
    return _are_equal(table[name], output[name], tolerance=0)


def _list_differences(got: pa.Table, expected: pa.Table, names: list[str]) -> list[str]:
    present = set(got.column_names) if got.num_rows == expected.num_rows else set()
    return [name for name in names if name not in present or not _are_equal(got[name], expected[name])]


def _are_equal(ours: Any, theirs: Any, tolerance: float = TOLERANCE) -> bool:
    """By value, because pandas infers types from the rows at hand, and sums in an order that depends on them."""
    if ours.equals(theirs) or len(ours) == ours.null_count == theirs.null_count:
        return True
    ours, theirs = (c.cast(c.type.value_type) if pa.types.is_dictionary(c.type) else c for c in (ours, theirs))
    kinds = (ours.type, theirs.type)
    if any(map(pa.types.is_floating, kinds)) and all(pa.types.is_floating(k) or pa.types.is_integer(k) for k in kinds):
        if tolerance and pa.float32() in kinds:
            tolerance = 1e-5
        a, b = (column.cast(pa.float64(), safe=False).to_numpy() for column in (ours, theirs))
        return bool(np.allclose(a, b, rtol=tolerance, atol=tolerance / 1000, equal_nan=True))
    is_text = [pa.types.is_string(c.type) or pa.types.is_large_string(c.type) for c in (ours, theirs)]
    if pa.types.is_nested(ours.type):
        return bool(ours.to_pylist() == theirs.to_pylist())
    try:
        return is_text[0] == is_text[1] and bool(ours.cast(theirs.type).equals(theirs))
    except (pa.ArrowInvalid, pa.ArrowNotImplementedError):
        return False


def _with_nulls(table: pa.Table, names: list[str]) -> pa.Table:
    for name in names:
        table = _replace(table, name, pa.nulls(table.num_rows, table[name].type))
    return table


def _replace(table: pa.Table, name: str, column: Any) -> pa.Table:
    return table.set_column(table.column_names.index(name), name, column)
