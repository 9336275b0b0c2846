"""Finds out how a model can repeat a step, by calling it again. It runs where the step's code runs.

A step gets the whole table, but a request should bring only the columns that the code reads. The same calls show
whether the step really treats each row on its own.
"""

from __future__ import annotations

import contextlib
import io
import re
from collections import Counter
from collections.abc import Callable
from typing import Any, TypedDict

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import OperatorError
from ..runtime.compat import NotRequired, zip
from ..tabular.columns import FLOAT32_TOLERANCE, is_list, measure_scale
from ..tabular.extremes import find_extreme_rows

SAMPLE_ROWS = 32
SINGLE_ROWS = 3
MOST_EXTREMES = 200
# A larger table is confirmed on a sample, unless the code names a column that seems unread.
CONFIRMED_ROWS = 100_000
# The rows are confirmed in parts, so that a row which needs another column repeats only its own part.
MOST_PARTS = 16
LEAST_PART_ROWS = 2_000
MOST_RARE_ROWS = 20
# This many calls leave out groups of columns, and as many again single ones. Undecided columns count as read.
MOST_TRIALS = 100
# A longer list of columns that the table cannot do without is halved. A shorter one loses one column at a time.
MOST_KEPT_SINGLY = 12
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
    makes = [name for name in output.column_names if not is_passed_on(name, table, output)]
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
        self._step, self._table, self._output, self._makes = step, table, output, makes
        # The rows are shuffled, so that a step which sorts them or looks at its neighbours gives itself away.
        drawn = np.random.default_rng(0).choice(table.num_rows, min(table.num_rows, CONFIRMED_ROWS), replace=False)
        gaps = {pc.index(column.is_null(), True).as_py() for column in table.columns if column.null_count}
        extremes = [*find_extreme_rows(output, makes), *find_extreme_rows(table, table.column_names)]
        self._drawn, self._few, self._undecided = drawn, list[int](), list[str]()
        self._add_rows([*drawn[:SAMPLE_ROWS], *extremes[:MOST_EXTREMES], *sorted(gaps)[:SAMPLE_ROWS]])

    def _add_rows(self, rows: list[int]) -> None:
        """A row appears once, at its last place, because the code may rely on unique ids."""
        self._few = list(dict.fromkeys(reversed([*self._few, *rows])))[::-1]
        self._sample, self._expected = self._table.take(self._few), self._output.take(self._few)

    def find_fault(self) -> str | None:
        last = self._sample.num_rows - 1
        singles = [slice(row, row + 1) for row in {*range(min(SINGLE_ROWS, last)), last}]
        for rows in (slice(None), *singles):
            try:
                got = self._step(self._sample[rows])
            except OperatorError as error:
                return f"it fails on a few of the rows ({error})"
            if differing := list_differences(got, self._expected[rows], self._expected.column_names, self._expected):
                values = _quote_difference(got, self._expected[rows], differing[0])
                return f'a row gets another "{differing[0]}" alone or among other rows than in the whole table{values}'
        return None

    def find_read_columns(self, text: str) -> list[str]:
        unread = self._leave_out_groups(text)
        unread |= self._leave_out_undecided(unread, text)
        return [name for name in self._table.column_names if name not in unread]

    def _leave_out_groups(self, text: str) -> set[str]:
        """Decides on the sample, and confirms on the table. A row that needs another column joins the sample."""
        unread = self._table.column_names
        is_confirmed = np.zeros(self._table.num_rows, bool)
        for _ in range(MOST_RARE_ROWS):
            unread = self._find_unread(unread, text)
            rows = self._choose_rows(unread, text)
            if not unread or (rare := self._find_rare_row(set(unread), rows, is_confirmed)) is None:
                return set(unread)
            self._add_rows([rare])
            if self._works_without(set(unread), self._sample, self._expected):
                break
        self._undecided += unread
        return set()

    def _leave_out_undecided(self, unread: set[str], text: str) -> set[str]:
        """Tries single columns. Sparse features pass on the sample too, so only the most unusual may be confirmed."""
        names: list[str] = []
        for name in self._sort_unusual_first(self._undecided)[:MOST_TRIALS]:
            if self._works_without({*unread, *names, name}, self._sample, self._expected):
                names.append(name)
        rows, is_confirmed = self._choose_rows(names, text), np.zeros(self._table.num_rows, bool)
        while names and self._find_rare_row(unread.union(names), rows, is_confirmed) is not None:
            names = names[: len(names) // 2] if len(names) > MOST_KEPT_SINGLY else names[:-1]
        return set(names)

    def _choose_rows(self, unread: list[str], text: str) -> Any:
        is_named = any(re.search(rf"""[.'"]{re.escape(name)}(?!\w)""", text) for name in unread if name in text)
        return np.arange(self._table.num_rows) if is_named else np.sort(self._drawn)

    def _find_rare_row(self, absent: set[str], rows: Any, is_confirmed: Any) -> int | None:
        """One of `rows` that needs an absent column, found by halving. Skips and marks the rows that need none."""

        def confirm(part: Any) -> bool:
            # Slicing first keeps `take` from joining all chunks of the table.
            given, expected = (
                each[part[0] : part[-1] + 1].take(part - part[0]) for each in (self._table, self._output)
            )
            is_confirmed[part] = works = self._works_without(absent, given, expected)
            return works

        size, rows = max(LEAST_PART_ROWS, len(rows) // MOST_PARTS + 1), rows[~is_confirmed[rows]]
        for start in range(0, len(rows), size):
            if not confirm(part := rows[start : start + size]):
                while half := len(part) // 2:
                    part = part[half:] if confirm(part[:half]) else part[:half]
                return int(part[0])
        return None

    def _find_unread(self, names: list[str], text: str) -> list[str]:
        """Leaves out groups of columns, and halves each group that the step cannot do without."""
        unread: set[str] = set()
        groups = [[name for name in names if name not in text], [name for name in names if name in text]]
        for trial, group in enumerate(groups):
            if not group or trial > MOST_TRIALS:
                continue
            if self._works_without(unread.union(group), self._sample, self._expected):
                unread.update(group)
            elif len(group) > 1:
                groups += [group[: len(group) // 2], group[len(group) // 2 :]]
        self._undecided += [name for group in groups[MOST_TRIALS + 1 :] for name in group]
        return [name for name in names if name in unread]

    def _sort_unusual_first(self, names: list[str]) -> list[str]:
        """Among many features, a label or an id stands out by its name or type, or is near an end of the table."""
        fields = self._table.schema
        stems = [re.sub(r"\d+", "", name) for name in fields.names]
        by_stem, by_type = Counter(stems), Counter(fields.types)
        ranks = {
            field.name: (by_stem[stems[at]], by_type[field.type], min(at, len(stems) - 1 - at))
            for at, field in enumerate(fields)
        }
        return sorted(names, key=lambda name: ranks[name])

    def describe(self, names: list[str]) -> list[Read]:
        if len(names) <= MOST_COLUMNS_PROBED_ALONE:
            return [self._describe_column(name) for name in names]
        got = self._try(_with_nulls(self._sample, names))
        dependent = self._list_dependent(names, got)
        return [
            {"name": name, "takes_nulls": self._takes_nulls(name, got) and name not in dependent, "nulls": []}
            for name in names
        ]

    def _describe_column(self, name: str) -> Read:
        blanked = self._try(_with_nulls(self._sample, [name]))
        rolled = self._try(_replace(self._sample, name, self._sample[name].take(np.roll(range(len(self._sample)), 1))))
        takes_nulls = self._takes_nulls(name, blanked) and not self._list_dependent([name], blanked)
        read: Read = {"name": name, "takes_nulls": takes_nulls, "nulls": []}
        if blanked is not None:
            read["nulls"] = [each for each in blanked.column_names if blanked[each].null_count == blanked.num_rows]
        if rolled is not None:
            results = [rolled] if blanked is None else [rolled, blanked]
            read["affects"] = sorted({n for got in results for n in list_differences(got, self._expected, self._makes)})
            one = self._sample.select([name]).take([0])
            read["blank"] = one if blanked is None else _with_nulls(one, [name])
        return read

    def _takes_nulls(self, name: str, blanked: pa.Table | None) -> bool:
        return blanked is not None or self._table[name].null_count > 0

    def _list_dependent(self, names: list[str], blanked: pa.Table | None) -> list[str]:
        """The columns whose nulls give other results beside values. `blanked` is the result without any value."""
        if blanked is None or (count := len(self._sample)) < 2:
            return []
        gaps, others = np.arange(0, count, 2), np.arange(1, count, 2)
        mixed, places = self._sample, pa.array(np.arange(count), mask=np.arange(count) % 2 == 0)
        for name in names:
            mixed = _replace(mixed, name, mixed[name].take(places))
        got = self._try(mixed)
        if got is None or not any(
            list_differences(got.take(rows), expected.take(rows), expected.column_names, self._expected)
            for rows, expected in ((gaps, blanked), (others, self._expected))
        ):
            return []
        if len(names) == 1 or len(names) > MOST_TRIALS:
            return names
        return [name for name in names if self._list_dependent([name], self._try(_with_nulls(self._sample, [name])))]

    def _works_without(self, absent: set[str], rows: pa.Table, expected: pa.Table) -> bool:
        got = self._try(rows.select([name for name in rows.column_names if name not in absent]))
        compared = [name for name in expected.column_names if name in self._makes or name not in absent]
        return got is not None and not list_differences(got, expected, compared)

    def _try(self, rows: pa.Table) -> pa.Table | None:
        try:
            got = self._step(rows)
        except OperatorError:
            return None
        return got if got.num_rows == rows.num_rows else None


def is_passed_on(name: str, table: pa.Table, output: pa.Table) -> bool:
    if name not in table.column_names or table.num_rows != output.num_rows:
        return False
    return _are_equal(table[name], output[name], tolerance=0)


def list_differences(got: pa.Table, expected: pa.Table, names: list[str], whole: pa.Table | None = None) -> list[str]:
    """If `expected` has only a few rows, `whole` shows how large the values of each column are."""
    usual = {} if whole is None else dict(zip(whole.column_names, whole.columns, strict=True))
    present = set(got.column_names) if got.num_rows == expected.num_rows else set()
    return [
        name
        for name in names
        if name not in present or not _are_equal(got[name], expected[name], usual=usual.get(name))
    ]


def _quote_difference(got: pa.Table, expected: pa.Table, name: str) -> str:
    """Quotes only numbers, since text may be personal."""
    for row in range(len(got) if name in got.column_names and len(got) == len(expected) else 0):
        ours, theirs = (table[name].slice(row, 1) for table in (got, expected))
        values = ours[0].as_py(), theirs[0].as_py()
        if all(isinstance(value, (int, float)) for value in values) and not _are_equal(ours, theirs):
            return f" ({values[0]:.12g} instead of {values[1]:.12g})"
    return ""


def _was_float32(values: Any) -> bool:
    """`tolist()` and `astype` widen the type and keep its rounding. Whole numbers and halves prove nothing."""
    values = values[np.abs(values) < 1e38]
    return bool((values.astype(np.float32) == values).all() and (values * 256 % 1).any())


def _are_equal(ours: Any, theirs: Any, tolerance: float = TOLERANCE, usual: Any = None) -> bool:
    """By value, because pandas infers types from the rows at hand, and sums in an order that depends on them."""
    if ours.equals(theirs) or len(ours) == ours.null_count == theirs.null_count:
        return True
    ours, theirs = (c.cast(c.type.value_type) if pa.types.is_dictionary(c.type) else c for c in (ours, theirs))
    kinds = (ours.type, theirs.type)
    if any(map(pa.types.is_floating, kinds)) and all(pa.types.is_floating(k) or pa.types.is_integer(k) for k in kinds):
        a, b = (column.cast(pa.float64(), safe=False).to_numpy() for column in (ours, theirs))
        if tolerance and (pa.float32() in kinds or _was_float32(np.concatenate([a, b]))):
            scale = measure_scale(usual.to_numpy() if usual is not None and pa.types.is_floating(usual.type) else b)
            return bool(np.allclose(a, b, rtol=FLOAT32_TOLERANCE, atol=FLOAT32_TOLERANCE * scale, equal_nan=True))
        return bool(np.allclose(a, b, rtol=tolerance, atol=tolerance / 1000, equal_nan=True))
    if all(map(is_list, kinds)):
        parts = (pc.list_value_length, pc.list_flatten)
        items = pc.list_flatten(usual) if usual is not None and is_list(usual.type) else None
        return all(_are_equal(part(ours), part(theirs), tolerance, items) for part in parts)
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
