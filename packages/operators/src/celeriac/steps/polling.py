"""Reads the arguments of `ctx.not_yet`, and the durations that waits take."""

from __future__ import annotations

import datetime as dt
import math
import numbers
import re
from typing import Union

from ..errors import InvalidParams, NotYet

NOTE_LIMIT = 2_000
UNIT_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3_600, "d": 86_400}
_PART = re.compile(r"(\d+(?:\.\d+)?)(ms|s|m|h|d)")

Duration = Union[float, dt.timedelta, str]


def create_not_yet(note: object, after: Duration | None) -> NotYet:
    """Raises InvalidParams if `after` is no positive duration."""
    seconds = None if after is None else to_seconds(after)
    if seconds is not None and not 0 < seconds < math.inf:
        raise InvalidParams(f"not_yet: after must be positive seconds, a timedelta or a text such as 5m; got {after!r}")
    details = {} if seconds is None else {"after_ms": max(1, round(seconds * 1_000))}
    return NotYet(" ".join(str(note).split())[:NOTE_LIMIT] or "not yet", details)


def to_seconds(duration: object) -> float:
    """Returns NaN for anything but a number, a timedelta or a text such as 1h30m."""
    if isinstance(duration, dt.timedelta):
        return duration.total_seconds()
    if isinstance(duration, str) and duration and not _PART.sub("", duration):
        return sum(float(count) * UNIT_SECONDS[unit] for count, unit in _PART.findall(duration))
    return float(duration) if isinstance(duration, numbers.Real) and not isinstance(duration, bool) else math.nan
