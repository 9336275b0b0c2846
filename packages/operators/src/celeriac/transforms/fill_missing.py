"""Missing values: what counts as missing, and what takes its place."""

from __future__ import annotations

import contextlib
import datetime
from collections.abc import Callable, Iterable, Iterator, Sequence
from decimal import Decimal
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput, InvalidParams
from ..runtime.compat import parse_datetime
from ..tabular.columns import is_numeric, is_text, logical_type, numbers, refuse, require, with_columns
from .base import Need, Transform

INDICATOR_SUFFIX = "_missing"

# Takes the strategy of each column, and gives each statistic as a column of a few values that have it too.
Measure = Callable[[dict[str, str]], dict[str, pa.ChunkedArray]]


class FillMissing(Transform):
    """Fills each column by its own strategy, whose statistic was fitted once.

    State: {"columns": [{"name", "dtype", "strategy", "value"}], "match": ["null", "empty"], "tokens": [...],
    "indicator": bool}. `value` is what is filled in (null for drop); ffill uses it for leading missing values.
    An integer column that gets a fractional value becomes float64. Serving: ffill fills `value` in as well, since the
    rows before may be of somebody else's request.
    """

    kind = "fill_missing"
    is_streamable = True

    @classmethod
    def fit(
        cls,
        table: pa.Table,
        plan: Sequence[tuple[str, str, Any]],
        *,
        match: Sequence[str],
        tokens: Sequence[Any],
        indicator: bool,
        measure: Measure | None = None,
    ) -> FillMissing:
        """`plan` lists (column, strategy, constant). Raises InvalidInput where a statistic does not exist.

        With `measure` the rows are elsewhere, and `table` gives only names and types.
        """
        require(table, [name for name, _, _ in plan])
        if indicator:
            refuse(table, [name + INDICATOR_SUFFIX for name, _, _ in plan], "fill_missing")
        strategies = {name: _resolved(strategy, table.schema.field(name).type) for name, strategy, _ in plan}
        measured = measure(strategies) if measure else {}
        specs = []
        for name, _, constant in plan:
            column, strategy = mark_missing(table.column(name), match, tokens), strategies[name]
            value = _statistic(name, measured.get(name, column), strategy, constant)
            if value is not None and pa.types.is_decimal(column.type):
                # A request brings doubles, which must be filled with the same rounded value.
                value = float(scalar(name, value, column.type).as_py())
            specs.append({"name": name, "dtype": logical_type(column.type), "strategy": strategy, "value": value})
        return cls({"columns": specs, "match": list(match), "tokens": list(tokens), "indicator": indicator})

    @property
    def columns(self) -> list[str]:
        return [spec["name"] for spec in self.state["columns"]]

    @property
    def is_by_column(self) -> bool:
        return not self.state["indicator"] and all(spec["strategy"] != "drop" for spec in self.state["columns"])

    @property
    def is_repeatable(self) -> bool:
        return all(spec["strategy"] not in ("drop", "ffill") for spec in self.state["columns"])

    def list_outputs(self, spec: dict[str, Any]) -> list[str]:
        return [spec["name"], *([spec["name"] + INDICATOR_SUFFIX] if self.state["indicator"] else [])]

    def may_change(self, spec: dict[str, Any], kind: pa.DataType, nulls: int) -> bool:
        if nulls or self.state["indicator"] or known_tokens(kind, self.state["tokens"]):
            return True
        if pa.types.is_string(kind):
            return "empty" in self.state["match"]
        return not is_numeric(kind) or _needs_floats(kind, spec["value"])

    def apply_batches(self, batches: Iterable[pa.Table]) -> Iterator[pa.Table]:
        """For ffill, each batch gets a leading row with the last values of the batches before it."""
        names = [spec["name"] for spec in self.state["columns"] if spec["strategy"] == "ffill"]
        if not names:
            yield from super().apply_batches(batches)
            return
        last: dict[str, pa.ChunkedArray] = {}
        for batch in batches:
            lead = with_columns(batch.slice(0, 1), last)
            yield self.apply(pa.concat_tables([lead, with_columns(batch, {})])).slice(self.apply(lead).num_rows)
            for name in names:
                is_present = mark_missing(batch.column(name), self.state["match"], self.state["tokens"]).is_valid()
                if len(present := batch.column(name).filter(is_present)):
                    last[name] = present[-1:]

    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        keep, made = None, {}
        for spec in self._present(table, serving):
            name = spec["name"]
            column = mark_missing(table.column(name), self.state["match"], self.state["tokens"])
            is_missing = pc.is_null(column)
            if spec["strategy"] == "drop":
                present = pc.invert(is_missing)
                keep = present if keep is None else pc.and_(keep, present)
            else:
                column = _fill(name, column, spec, serving)
            made[name] = column
            if self.state["indicator"]:
                made[name + INDICATOR_SUFFIX] = pc.cast(is_missing, pa.int64())
        table = with_columns(table, made)
        return table if serving or keep is None or pc.all(keep).as_py() else table.filter(keep)

    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        filled = {spec["name"]: spec for spec in self.state["columns"]}
        indicators = {name + INDICATOR_SUFFIX: name for name in filled} if self.state["indicator"] else {}
        out: dict[str, Need] = {}
        for name, need in needed.items():
            source = indicators.get(name, name)
            if source in filled:
                spec = filled[source]
                out[source] = {"dtype": spec["dtype"], "nullable": spec["strategy"] != "drop"}
            else:
                out.setdefault(name, need)
        return out


def _resolved(strategy: str, kind: pa.DataType) -> str:
    if strategy != "auto":
        return strategy
    kind = kind.value_type if pa.types.is_dictionary(kind) else kind
    return "median" if is_numeric(kind) and not pa.types.is_boolean(kind) else "mode"


def known_tokens(kind: pa.DataType, tokens: Sequence[Any]) -> list[Any]:
    """The tokens that a column of this type can hold: text for text, numbers for numbers."""
    if is_text(kind):
        return [str(token) for token in tokens]
    if is_numeric(kind):
        return [t for t in tokens if isinstance(t, (int, float)) and not isinstance(t, bool)]
    return []


def mark_missing(column: pa.ChunkedArray, match: Sequence[str], tokens: Sequence[Any]) -> pa.ChunkedArray:
    """The column with everything that counts as missing turned into null."""
    if pa.types.is_dictionary(column.type):
        column = pc.cast(column, column.type.value_type)
    missing, known = None, known_tokens(column.type, tokens)
    if is_text(column.type) and "empty" in match:
        missing = pc.equal(pc.utf8_trim_whitespace(column), "")
    if known:
        values = numbers(column) if is_numeric(column.type) else None
        found = (
            pa.array(np.isin(values, known)) if values is not None else pc.is_in(column, pa.array(known, column.type))
        )
        missing = found if missing is None else pc.or_kleene(missing, found)
    if missing is None or not pc.any(missing).as_py():
        return column
    return pc.if_else(pc.fill_null(missing, False), pa.scalar(None, column.type), column)


def _statistic(name: str, column: pa.ChunkedArray, strategy: str, constant: Any) -> Any:
    if strategy == "drop":
        return None
    if strategy == "constant":
        if constant is None:
            raise InvalidParams(f'column "{name}": strategy constant needs fill_value')
        return _json(scalar(name, constant, column.type).as_py())
    present = pc.drop_null(column)
    if len(present) == 0:
        raise InvalidInput(
            f'column "{name}" has no values at all; {strategy} cannot be fitted on it. '
            "Check the source or join that supplies it, or remove the column",
            column=name,
        )
    if strategy in ("mean", "median"):
        if not is_numeric(column.type):
            kind = logical_type(column.type)
            raise InvalidInput(
                f'column "{name}" is {kind}; {strategy} needs numbers (use mode or constant)', column=name
            )
        values = numbers(present)
        return float(np.mean(values) if strategy == "mean" else _median(values))
    if strategy == "mode":  # the smallest of equally frequent values, as in scikit-learn
        counted = pc.value_counts(present)
        counts = counted.field("counts")
        return _json(min(counted.field("values").filter(pc.equal(counts, pc.max(counts))).to_pylist()))
    if strategy == "ffill":
        return _json(present[0].as_py())
    ordered = pc.sort_indices(present) if is_text(column.type) else None
    if ordered is not None:
        return present[ordered[0 if strategy == "min" else -1].as_py()].as_py()
    if pa.types.is_boolean(column.type):
        return bool((min if strategy == "min" else max)(present.to_pylist()))
    return _json(pc.min_max(present)[strategy].as_py())


def _median(values: np.ndarray) -> np.float64:
    """Equals `np.median` of values without NaN in a third of its time, since one partition point is vectorized."""
    middle = len(values) // 2
    parted = np.partition(values, middle)
    return parted[middle] + 0.0 if len(values) % 2 else np.mean([parted[:middle].max(), parted[middle]])


def _needs_floats(kind: pa.DataType, value: Any) -> bool:
    return pa.types.is_integer(kind) and isinstance(value, float) and not value.is_integer()


def _fill(name: str, column: pa.ChunkedArray, spec: dict[str, Any], serving: bool) -> pa.ChunkedArray:
    value = spec["value"]
    if _needs_floats(column.type, value):
        column = pc.cast(column, pa.float64())
    if spec["strategy"] == "ffill" and not serving:
        if pa.types.is_boolean(column.type):  # pyarrow 21, the last for Python 3.9, corrupts booleans here.
            column = pc.fill_null_forward(column.cast(pa.int8())).cast(pa.bool_())
        else:
            column = pc.fill_null_forward(column)
    if column.null_count == 0:
        return column
    return pc.fill_null(column, scalar(name, value, column.type))


def scalar(name: str, value: Any, kind: pa.DataType) -> pa.Scalar:
    """`value` in the type of the column; a fractional constant for an integer column stays a float."""
    try:
        if is_text(kind):
            return pa.scalar(str(value), kind)
        if logical_type(kind) == "datetime":
            moment = parse_datetime(str(value))
            return pa.scalar(moment, kind)
        if isinstance(value, str):
            raise ValueError("it is text")
        if pa.types.is_boolean(kind):
            return pa.scalar(bool(value), kind)
        if pa.types.is_integer(kind):
            return pa.scalar(int(value), kind) if float(value).is_integer() else pa.scalar(float(value))
        if pa.types.is_decimal(kind):
            # A cast would make 0.100000000000000006 of 0.1, so it only rounds a value with too many places.
            with contextlib.suppress(pa.ArrowInvalid):
                return pa.scalar(Decimal(repr(float(value))), kind)
            return pa.scalar(float(value)).cast(kind)
        return pa.scalar(float(value), kind)
    except (ValueError, TypeError, OverflowError, pa.ArrowInvalid) as problem:
        message = f'column "{name}" is {logical_type(kind)}: {value!r} cannot be filled in ({problem})'
        raise InvalidParams(message) from problem


def _json(value: Any) -> Any:
    if isinstance(value, datetime.date):
        return value.isoformat()
    return float(value) if not isinstance(value, (str, bool, int, float)) else value
