"""Finds cells that a version takes but was not trained on. `input-warnings.ts` has the same rules for requests."""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Mapping, Sequence
from functools import reduce
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.models import ModelArtifact
from ..context import Context
from ..errors import InvalidInput
from ..tabular.columns import is_text, numbers
from .unknown_categories import SHOWN, UnknownCategories

FEWEST_TEXTS = 20
SENTENCE_SPACES = 3
_MOMENT = re.compile(r"\d[-/.]\w+[-/.]\d|\d:\d\d|^(19|20)\d\d\W?[QW]?\d|\w\W+(19|20)\d\d$", re.ASCII)
_PARSED = re.compile(r"^\W*\d|\d\D+\d|@|://", re.ASCII)
_MESSAGES = {
    "out_of_range": "numbers lie far outside those of the training: {}. Check their unit, or train on such rows",
    "missing_input": "inputs that the model relies on are missing: {}. They were scored with its fill values, "
    "or as gaps. Fill them in, or train on rows with such gaps",
    "time_zone": "times differ from the training's in having an offset, and are read in UTC: {}. "
    "Write them as in training, or declare the input's zone",
}


class InputWarnings:
    """Give it each batch of a version's inputs, and call `report` at the end."""

    def __init__(self, model: ModelArtifact, signature: dict[str, Any], ranges: Sequence[dict[str, Any]] = ()) -> None:
        self.unknown = UnknownCategories(model)
        self._signature = signature
        self._histograms = {each["name"]: each for each in model.sidecar.get("input_histograms") or ranges}
        self._counts: dict[str, Counter[str]] = {code: Counter() for code in _MESSAGES}

    def count(self, written: pa.Table, typed: pa.Table) -> None:
        """`written` has the cells of the file, and `typed` the same in the types of the signature."""
        empty = 0
        if typed.num_columns > 1 and all(column.null_count for column in typed.columns):
            empty = _count_true(reduce(pc.and_, map(pc.is_null, typed.columns)))
        for spec in self._signature["inputs"]:
            name, observed = spec["name"], spec.get("observed", {})
            histogram, cells = self._histograms.get(name, {}), typed[name].drop_null()
            known = observed.get("categories") or list_categories(histogram)
            if is_text(cells.type):
                if histogram.get("trim") or observed.get("trim"):
                    cells = pc.utf8_trim_whitespace(cells)
                if tokens := set(histogram.get("null_tokens", [])).difference(known or []):
                    cells = cells.filter(pc.invert(pc.is_in(cells, pa.array(tokens))))
            elif pa.types.is_floating(cells.type):
                cells = cells.filter(pc.invert(pc.is_nan(cells)))
            elif pa.types.is_integer(cells.type):  # The categories of long integers are doubles.
                cells = cells.cast(pa.float64(), safe=False)
            if known is not None:
                self.unknown.count_input(name, cells, known)
            if not is_text(cells.type) and (limits := find_limits(histogram)):
                values = numbers(cells)  # A declared bound replaces the inferred one.
                is_far = ((values < limits[0]) & ("min" not in spec)) | ((values > limits[1]) & ("max" not in spec))
                self._counts["out_of_range"][name] += int(is_far.sum())
            had_missing = observed.get("missing", not histogram or histogram["shares"][-1] > 0)
            is_optional = had_missing or spec.get("required") is False
            self._counts["missing_input"][name] += empty if is_optional else typed.num_rows - len(cells)
            if "zone" in observed and "zone" not in spec:
                times = written[name].filter(typed[name].is_valid())
                self._counts["time_zone"][name] += _count_other_offsets(times, observed["zone"])

    def report(self, ctx: Context, rows: int, *, is_held_out: bool = False) -> None:
        """Raises InvalidInput if there is a finding and the version is strict. A far number is never refused."""
        messages = self.unknown.report(ctx, rows, is_held_out=is_held_out)
        if ctx.has_warned("preparation_differs"):  # That explains the far numbers.
            self._counts["out_of_range"].clear()
        for code, counts in self._counts.items():
            if columns := [f'"{name}" in {count} of {rows} rows' for name, count in counts.most_common() if count]:
                more = f" and {len(columns) - SHOWN} more columns" if len(columns) > SHOWN else ""
                ctx.warn(code, message := _MESSAGES[code].format("; ".join(columns[:SHOWN]) + more))
                messages += [] if code == "out_of_range" else [message]
        if messages and self._signature.get("strict"):
            raise InvalidInput(f"a strict model allows no warnings, but {messages[0]}")


def list_categories(histogram: dict[str, Any]) -> list[Any] | None:
    """Every category that training had. None if there is no such list, or if the values are sentences, ids or dates."""
    if "rare" not in histogram:
        return None
    known = [*histogram["categories"], *histogram["rare"]]
    texts = [value for value in known if isinstance(value, str)]
    sentences = sum(text.count(" ") >= SENTENCE_SPACES for text in texts)
    present = (1 - histogram["shares"][-1]) * histogram["rows"]
    parsed = sum(bool(_MOMENT.search(text) or (len(texts) > FEWEST_TEXTS and _PARSED.search(text))) for text in texts)
    is_free_text = len(texts) > FEWEST_TEXTS and (len(texts) > present / 2 or sentences > len(texts) / 2)
    is_free_text |= parsed > len(texts) / 2
    return None if is_free_text and not histogram.get("encoded") else known


def _count_other_offsets(times: pa.ChunkedArray, trained_zone: str | None) -> int:
    if is_text(times.type):
        offset = r":\d\d(\.\d+)?\s*(Z|[+-]\d\d(:?\d\d)?)\s*$"
        zoned = times.cast(pa.string())
        zoned = zoned.filter(pc.match_substring_regex(zoned, offset))
        if trained_zone is not None:
            return len(times) - len(zoned)
        return len(zoned) - _count_true(pc.match_substring_regex(zoned, r"(Z|[+-]00(:?00)?)\s*$"))
    if getattr(times.type, "tz", None) is None:
        return 0 if trained_zone is None else len(times)
    local = pc.local_timestamp(times)
    return _count_true(pc.not_equal(local, times.cast(local.type))) if trained_zone is None else 0


def _count_true(flags: pa.ChunkedArray) -> int:
    return int(pc.sum(flags, min_count=0).as_py())


def find_limits(histogram: Mapping[str, Any]) -> tuple[float, float] | None:
    """The lowest and the highest number that get no warning. `findLimits` has the same rule for requests."""
    if (seen := histogram.get("range")) is None:
        # Older versions have only quantiles. The steeper their last step, the longer the tail may be.
        if len(cuts := histogram.get("cuts", ())) < 5:
            return None
        span, steps = cuts[-1] - cuts[0], len(cuts) - 1
        steep = 8 * max(cuts[1] - cuts[0], cuts[-1] - cuts[-2]) / span
        margin = max(span * max(32 / steps, steep**4), abs(cuts[0]) / 2)
        return cuts[0] - margin, cuts[-1] + margin
    low, high, mean, std = (seen[key] for key in ("min", "max", "mean", "std"))
    rows, reach = histogram["rows"], max(high - mean, mean - low)
    # A long tail goes on beyond the extremes, and more so after few rows. Years and epoch times move on by nature.
    tail = (reach / std) ** 2 * (60 / rows) ** 0.7
    margin = max(reach * max(50 if seen["grows"] else 3 + 90 / rows, tail), abs(mean) / 2)
    floor = -min(low, std) - std * 100 / rows if low >= 0 and not seen["grows"] else -math.inf
    return max(low - margin, floor), high + margin
