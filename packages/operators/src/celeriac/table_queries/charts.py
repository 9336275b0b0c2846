"""A chart of one or two columns over all selected rows. The types of the columns decide its kind."""

from __future__ import annotations

import math
from decimal import Decimal
from typing import Any

from ..errors import InvalidParams
from ..tabular import statistics
from .columns import Column
from .selection import Selection

SCATTER_POINTS = 2_000
MOST_PERIODS = 400
_PERIOD_SECONDS = {"second": 1, "minute": 60, "hour": 3_600, "day": 86_400, "week": 604_800, "month": 2_629_800}

Drawn = dict[str, Any]


class Chart:
    def __init__(self, selection: Selection, query: dict[str, Any]) -> None:
        self._selection, self._bins = selection, int(query["bins"])
        self._x = selection.find(query["x"])
        self._y = y = None if query.get("y") is None else selection.find(query["y"])
        if y is not None and not y.is_number and y.kind != "boolean":
            raise InvalidParams(f'the second column of a chart must hold numbers, and "{y.name}" does not')
        self._usable = " AND ".join(_build_is_usable(each) for each in (self._x, y) if each is not None)
        self._height = "count(*)" if y is None else f"avg({y.value}::DOUBLE)"

    def draw(self) -> Drawn:
        x, y, selection = self._x, self._y, self._selection
        counts = f"SELECT count(*), count(*) FILTER ({self._usable}) {selection.source}"
        [(total, usable)] = selection.run(counts).fetchall()
        if x.kind in ("date", "timestamp"):
            drawn = self._draw_periods()
        elif x.is_number and y is not None:
            drawn = self._draw_scatter(y) | {"is_sample": usable > SCATTER_POINTS}
        elif x.is_number and (edges := self._choose_edges()):
            drawn = self._draw_histogram(edges)
        else:
            drawn = self._draw_categories(usable)
        facts = {"x": x.name, "y": y and y.name, "total": total, "missing": total - usable}
        return {**facts, "other": 0, "is_sample": False, "period": None, **drawn}

    def _fetch(self, expressions: str, rest: str = "") -> list[tuple[Any, ...]]:
        return self._selection.run(
            f"SELECT {expressions} {self._selection.source} AND {self._usable} {rest}"
        ).fetchall()

    def _draw_categories(self, usable: int) -> Drawn:
        x = self._x
        found = self._fetch(
            f"{x.fetched}, {self._height}, count(*)", f"GROUP BY 1 ORDER BY 3 DESC, 1 LIMIT {self._bins}"
        )
        ordered = sorted(found) if x.is_number else found
        points = [{"x": statistics.cell(value), "y": height, "rows": rows} for value, height, rows in ordered]
        other = usable - sum(rows for _, _, rows in found)
        return {"kind": "counts" if self._y is None else "means", "points": points, "other": other}

    def _choose_edges(self) -> list[float]:
        """Round edges. There are none if each value can have its own bar, or if floats cannot tell them apart."""
        value = f"{self._x.value}::DOUBLE"
        [(low, high, distinct)] = self._fetch(f"min({value}), max({value}), approx_count_distinct({value})")
        if distinct <= 2 * self._bins:  # An exact count is cheap only for few values.
            [(distinct,)] = self._fetch(f"count(DISTINCT {value})")
        if distinct <= self._bins:
            return []
        low, high = Decimal(repr(low)), Decimal(repr(high))
        for factor in (1, 2, 5, 10, 20, 50, 100):
            step = Decimal(factor).scaleb(((high - low) / self._bins).adjusted())
            first, last = math.floor(low / step), math.floor(high / step) + 1
            edges = [float(at * step) for at in range(first, last + 1)]
            if last - first <= self._bins and len(set(filter(math.isfinite, edges))) == len(edges):
                return edges
        return []

    def _draw_histogram(self, edges: list[float]) -> Drawn:
        # Dividing by the width would put 0.3 into the bin that ends at 0.3.
        bins = range(len(edges) - 1)
        cases = " ".join(f"WHEN {self._x.value}::DOUBLE >= '{edges[at]!r}'::DOUBLE THEN {at}" for at in reversed(bins))
        counts = dict.fromkeys(bins, 0) | dict(self._fetch(f"CASE {cases} END, count(*)", "GROUP BY 1"))
        points = [{"x": edges[at], "x_end": edges[at + 1], "y": counts[at], "rows": counts[at]} for at in bins]
        return {"kind": "histogram", "points": points}

    def _draw_periods(self) -> Drawn:
        moment = f"{self._x.value}::TIMESTAMP"
        [(span, has_times)] = self._fetch(
            f"epoch(max({moment})) - epoch(min({moment})), bool_or({moment} <> date_trunc('day', {moment}))"
        )
        least = max((span or 0) / MOST_PERIODS, 1 if has_times else _PERIOD_SECONDS["day"])
        period = next((name for name, seconds in _PERIOD_SECONDS.items() if seconds >= least), "year")
        form = "%Y-%m-%dT%H:%M:%SZ" if period in ("second", "minute", "hour") else "%Y-%m-%d"
        start = f"date_trunc('{period}', {moment})"
        found = self._fetch(
            f"strftime({start}, '{form}'), {self._height}, count(*)", f"GROUP BY {start} ORDER BY {start}"
        )
        return {"kind": "time", "period": period, "points": [{"x": x, "y": y, "rows": rows} for x, y, rows in found]}

    def _draw_scatter(self, y: Column) -> Drawn:
        sample = f"ORDER BY hash({self._selection.position}) LIMIT {SCATTER_POINTS}"
        found = self._fetch(f"{self._x.value}::DOUBLE, {y.value}::DOUBLE", sample)
        return {"kind": "scatter", "points": [{"x": across, "y": up, "rows": 1} for across, up in found]}


def _build_is_usable(column: Column) -> str:
    if column.kind in ("date", "timestamp"):
        return f"isfinite({column.value}::TIMESTAMP)"
    return f"isfinite({column.stored})" if column.kind == "float" else f"{column.value} IS NOT NULL"
