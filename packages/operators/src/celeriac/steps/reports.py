"""Converts the dict that a Python operator returns to metrics and values, and back for the next operator."""

from __future__ import annotations

import contextlib
import decimal
import json
import math
import numbers
import os
import re
from collections.abc import Collection, Container, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

import numpy as np
import pandas as pd

from ..dataframes.frame_codec import Unencodable, decode, encode
from ..dataframes.frames import describe_value
from ..errors import InvalidParams, InvalidValue, SoftTimeLimitExceeded
from ..tracking.figures import find_writer
from ..tracking.recorder import Recorder
from ..values import Values, describe_lost_digits, to_json

# The sidecar of a report holds its dict.
MOST_BYTES = 200_000
# With values that nobody has asked for, a result must still fit into its message beside 64 KiB of metrics.
MOST_VALUE_BYTES = 100_000
_NUMBERS = (numbers.Real, np.bool_, decimal.Decimal)


class Report(NamedTuple):
    figures: dict[str, Any]  # Metrics, and the text of each other entry.
    entries: str | None = None  # The encoded dict. None for the report of a built-in operator.
    left_out: tuple[str, ...] = ()  # The names that `entries` lacks.
    values: tuple[tuple[str, Any], ...] = ()  # The entries that are no numbers, as JSON.


class _Metrics(dict[str, Any]):
    """Programs rely on finding only numbers when they loop over a report, so its other entries answer only by name."""

    def __init__(self, metrics: Mapping[str, Any], others: Mapping[str, Any] | None = None) -> None:
        super().__init__(metrics)
        self._others = others or {}

    def __missing__(self, name: str) -> Any:
        return self._others[name]

    def get(self, name: str, default: Any = None) -> Any:
        return super().get(name, self._others.get(name, default))


def to_report(value: object, port: str) -> Report:
    """Numbers and booleans become metrics, and the rest values. Nested names are joined with an underscore."""
    if not isinstance(value, (Mapping, pd.Series)):
        raise InvalidParams(f'the step returned {describe_value(value)} for the report "{port}"; return a dict')
    leaves = dict(_flatten(value))
    values = {}
    for name, item in (leaves | {str(key): each for key, each in value.items() if str(key) not in leaves}).items():
        if not isinstance(item, _NUMBERS):
            try:
                values[name] = to_json(_require_small(item), "it")
            except Exception as problem:  # Even `len` fails for some objects, such as a sparse matrix.
                _log_refusal(name, problem)
    entries, left_out, room = ["dict"], [], MOST_BYTES
    for name, item in value.items():
        try:
            pair = [encode(name), encode(dict(item) if isinstance(item, _Metrics) else _require_small(item))]
        except (Unencodable, InvalidValue, RecursionError):
            pair = []
        if pair and (size := len(json.dumps(pair))) <= room:
            entries += pair
            room -= size
        else:
            left_out.append(str(name))
    figures = {name: _to_figure(item) for name, item in leaves.items()}
    return Report(figures, json.dumps(entries), tuple(left_out), tuple(values.items()))


def note_outputs(returned: list[Any], outputs: list[tuple[str, str]], recorder: Recorder) -> None:
    """Keeps the figures of reports, and notes the paths that become outputs. Call it in the step's working folder."""
    for index, (_, kind) in enumerate(outputs):
        if kind == "Report":
            returned[index] = _keep_figures(returned[index], recorder)
            _warn_of_rounded_entries(returned[index], recorder)
        elif kind in ("Files", "Model") and isinstance(returned[index], (str, os.PathLike)):
            recorder.mark_kept(returned[index])


def _warn_of_rounded_entries(report: Any, recorder: Recorder) -> None:
    for name, item in _flatten(report) if isinstance(report, (Mapping, pd.Series)) else ():
        if isinstance(item, (decimal.Decimal, list, tuple)):
            with contextlib.suppress(InvalidValue, RecursionError):  # Such an entry does not become a value.
                if loss := describe_lost_digits(item):
                    recorder.warn("value_rounded", f'the entry "{name}" of the report {loss}')


def _keep_figures(value: Any, recorder: Recorder, path: tuple[str, ...] = ()) -> Any:
    """Stores the figures in a returned dict as files, and puts the name of its file in place of each."""
    if isinstance(value, Mapping):
        entries = dict(value)
        kept = {key: _keep_figures(item, recorder, (*path, str(key))) for key, item in entries.items()}
        return value if all(kept[key] is item for key, item in entries.items()) else kept
    if isinstance(value, (list, tuple)) and value and find_writer(value[0]):
        return [_keep_figures(item, recorder, (*path, str(index))) for index, item in enumerate(value)]
    if not path or isinstance(value, _NUMBERS) or not find_writer(value):
        return value
    name = re.sub(r"[\\\x00-\x1f]", "_", "_".join(path))
    try:
        return recorder.add_figure(name, value, may_replace=False)
    except SoftTimeLimitExceeded:
        raise
    except Exception as problem:  # The step has done its work, so a figure that cannot be drawn must not fail it.
        recorder.warn("figure_discarded", f'the figure "{name}" of the report was not kept: {problem}')
        return value


def choose_values(
    reports: Iterable[Report], passed: Mapping[str, Any], metrics: Container[str], item_lists: Collection[str] = ()
) -> dict[str, Any]:
    """The entries that hide no metric and fit beside the values of `ctx.value`. Small ones come first."""
    offered = [pair for each in reports for pair in each.values if pair[0] not in passed and pair[0] not in metrics]
    small = {name: value for name, value in passed.items() if name not in item_lists}
    chosen, room = Values(item_lists), MOST_VALUE_BYTES - len(json.dumps(small))
    for name, value in sorted(dict(offered).items(), key=lambda pair: len(json.dumps(pair))):
        try:
            if name not in item_lists and (room := room - len(json.dumps({name: value}))) < 0:
                raise InvalidValue(f"the values would exceed {MOST_VALUE_BYTES:,} bytes; use ctx.value or a table")
            chosen.set(name, value)
        except InvalidValue as problem:
            _log_refusal(name, problem)
    return chosen.by_name


def from_report(report: Report, *, is_pandas: bool) -> dict[Any, Any]:
    """With `frames: pandas` the dict as it was returned. Otherwise it is flat, and lists only the metrics."""
    if report.entries is None:
        return report.figures
    entries: dict[Any, Any] = decode(json.loads(report.entries))
    leaves = dict(_flatten(entries))
    if is_pandas:
        return entries | {name: figure for name, figure in report.figures.items() if name not in leaves}
    return _Metrics(report.figures, leaves) if leaves.keys() - report.figures.keys() else report.figures


def _require_small(item: Any) -> Any:
    """Converting a large matrix only to measure it could use up the memory."""
    if isinstance(item, (np.ndarray, pd.DataFrame)) and item.size > MOST_BYTES:
        raise InvalidValue(f"it has {item.size:,} cells; return it as a table")
    return item


def _log_refusal(name: str, problem: Exception) -> None:
    print(f"warning: other operators cannot refer to the entry {name!r:.80} of the report: {problem}")


def _flatten(entries: Mapping[Any, Any] | pd.Series) -> Iterator[tuple[str, Any]]:
    for name, item in entries.items():
        if isinstance(item, (Mapping, pd.Series)):
            yield from ((f"{name}_{inner}", each) for inner, each in _flatten(item))
        else:
            yield str(name), item


def _to_figure(item: Any) -> float | str | None:
    if isinstance(item, (numbers.Integral, np.bool_)):
        return int(item)
    if isinstance(item, decimal.Decimal) and item.is_finite() and item == int(item) != float(item):
        return int(item)
    if isinstance(item, _NUMBERS):
        return float(item) if math.isfinite(item) else None
    return None if item is None or item is pd.NA else str(item)
