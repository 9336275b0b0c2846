"""The values that are fixed when a run starts: its parameters and its times."""

from __future__ import annotations

import datetime as dt
import json
import re
from collections.abc import Mapping
from typing import Any
from zoneinfo import ZoneInfo

from ...errors import did_you_mean
from ...manifests import params
from ..display import notify
from ..errors import CeleriacError, Json
from ..expressions import SHIFT_SECONDS
from ..inputs.arguments import write_parameters
from .references import Filler

RUN_ID = "test"
_PARTS = {"year": (0, 4), "month": (5, 7), "day": (8, 10), "compact": (0, 10), "hour": (11, 13), "minute": (14, 16)}
_SHIFT = re.compile(r"((?:run|parameters)\.\w+)\.(minus|plus)_(\d{1,4})([wdhm])\b")
_SCALARS = ["string", "number", "boolean"]
_EXPECTED = {"datetime": "a datetime with a time zone", "list": "a list of strings, numbers or booleans"}


class RunValues:
    """`typed` has the type and value of each name such as `parameters.day.year`. `context` is that of a task."""

    def __init__(
        self, content: Json, given: Mapping[str, Any], interval: tuple[dt.datetime, dt.datetime] | None
    ) -> None:
        self.typed: dict[str, Json] = {}
        self.context = _write_times(content, *(interval or [dt.datetime.now(dt.UTC)] * 2))
        for name, time in self.context.items():
            self._add(f"run.{name}", "date" if name.endswith("date") else "datetime", time)
        for name, fact in {
            "id": RUN_ID,
            "trigger": "hand",
            "is_backfill": False,
            "is_draft": False,
            "is_dry_run": False,
        }.items():
            self._add(f"run.{name}", "string" if isinstance(fact, str) else "boolean", fact)
        declared = content.get("parameters", {})
        for name in given.keys() - declared.keys():
            advice = did_you_mean(name, declared) or f"; it has {', '.join(declared) or 'none'}"
            raise CeleriacError(f'{content["name"]} has no parameter "{name}"{advice}')
        defaults = {name: each["default"] for name, each in declared.items() if "default" in each}
        self.context["parameters"] = {}
        for name, written in (Filler(self.look_up).fill(defaults) | write_parameters(given)).items():
            kind = declared[name].get("type", "string")
            value = self.context["parameters"][name] = _read_parameter(name, kind, declared[name].get("enum"), written)
            self._add(f"parameters.{name}", kind, value)
        for shift in _SHIFT.finditer(str(content)):
            self._add_shifted(shift)

    def _add_shifted(self, shift: re.Match[str]) -> None:
        name, sign, count, unit = shift.groups()
        if (kind := self.typed.get(name, {}).get("type")) not in ("date", "datetime"):
            return
        span = dt.timedelta(seconds=int(count) * SHIFT_SECONDS[unit])
        if kind == "date" and span.seconds:
            raise CeleriacError(f"{name} is a date, so it moves only by whole days")
        moved = dt.datetime.fromisoformat(self.look_up(name)) + (span if sign == "plus" else -span)
        self._add(shift[0], kind, moved.date().isoformat() if kind == "date" else _write_instant(moved))

    def look_up(self, name: str) -> Any:
        if name not in self.typed:
            raise CeleriacError(f'{name} has no value; pass it, as in test({{"{name.split(".")[1]}": …}})')
        return self.typed[name]["value"]

    def _add(self, name: str, kind: str, value: Any) -> None:
        self.typed[name] = {"type": kind, "value": value}
        for part, (start, end) in _PARTS.items() if kind in ("date", "datetime") else ():
            if digits := value[start:end].replace("-", ""):
                self._add(f"{name}.{part}", "string", digits)


def read_zone(content: Json) -> ZoneInfo | None:
    """The time zone of a DAG's own due times. A DAG that starts on events has none, and takes that of its source."""
    own = schedule if isinstance(schedule := content.get("schedule"), dict) else {"cron": schedule}
    if not own.get("cron"):
        return ZoneInfo("UTC") if "every" in own or "solar" in own else None
    return ZoneInfo(own.get("timezone") or own.get("tz") or content.get("timezone") or "UTC")


def _write_times(content: Json, start: dt.datetime, end: dt.datetime) -> Json:
    if not all(getattr(each, "tzinfo", None) for each in (start, end)):
        raise CeleriacError("interval takes two datetimes with a time zone: the previous due time, and this run's")
    zone = (read_zone(content) or start.tzinfo) if content.get("schedule") else dt.UTC
    if content.get("schedule") and zone == dt.UTC and start != end and re.search(r"run\.\w+_date", str(content)):
        advice = 'give interval in that zone, as in ZoneInfo("Europe/Paris") or ZoneInfo("UTC")'
        notify(f"warning: the test uses UTC, but a run has the time zone of its first DAG source; {advice}")
    return {
        "due_at": _write_instant(end),
        "due_date": end.astimezone(zone).date().isoformat(),
        "interval_start": _write_instant(start),
        "interval_end": _write_instant(end),
        "interval_date": start.astimezone(zone).date().isoformat(),
    }


def _write_instant(moment: dt.datetime) -> str:
    return moment.astimezone(dt.UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def _read_parameter(name: str, kind: str, choices: list[Any] | None, written: Any) -> Any:
    try:
        value = _convert(kind, written)
    except (TypeError, ValueError):
        expected = _EXPECTED.get(kind, f"of the type {kind}")
        raise CeleriacError(f"the parameter {name} must be {expected}; got {written!r}") from None
    if choices and any(each not in choices for each in (value if kind == "list" else [value])):
        raise CeleriacError(f"the parameter {name} must be one of {', '.join(map(repr, choices))}; got {written!r}")
    return value


def _convert(kind: str, value: Any) -> Any:
    if kind == "date":
        return dt.date.fromisoformat(value).isoformat()
    if kind == "datetime":
        moment = dt.datetime.fromisoformat(value if "T" in value else f"{value}T00:00Z")
        if moment.tzinfo is None:
            raise ValueError(value)
        return _write_instant(moment)
    if isinstance(value, str) and kind != "string":
        value = json.loads(value)
    if not params.is_valid({"type": "array", "items": {"type": _SCALARS}} if kind == "list" else {"type": kind}, value):
        raise ValueError(value)
    return int(value) if kind == "integer" else value
