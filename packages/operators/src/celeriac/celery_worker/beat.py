"""Reads `beat_schedule` for `-B`, and sends an entry's call as beat does. Node.js decides when."""

import copy
import sys
import time
import weakref
from collections.abc import Iterator
from datetime import datetime
from itertools import groupby
from typing import Any

from celery import signals
from celery.beat import PersistentScheduler, Scheduler
from celery.schedules import crontab, schedule
from celery.utils.imports import load_extension_class_names, symbol_by_name

from . import Frame, Refusal


class ConfiguredEntries(Scheduler):  # type: ignore[misc]
    """The entries of Celery's default scheduler, without its file."""

    def setup_schedule(self) -> None:
        self.merge_inplace(self.app.conf.beat_schedule)
        self.install_default_entries(self.schedule)


class SpecialEntries(ConfiguredEntries):
    """The entries whose due times only Python can compute."""

    def setup_schedule(self) -> None:
        super().setup_schedule()
        for name, entry in list(self.schedule.items()):
            if _is_plain(entry.schedule):
                del self.schedule[name]


def find_scheduler(app: Any, given: str | None) -> Any:
    """Gives the class that `celery beat` would use, or None for Celery's own."""
    name = given or app.conf.beat_scheduler
    try:
        found = symbol_by_name(name, aliases=dict(load_extension_class_names("celery.beat_schedulers")))
    except (ImportError, AttributeError, ValueError) as error:
        raise Refusal(f"the beat scheduler {name} cannot be imported: {error}") from error
    # The module may have made an application of its own.
    app.set_current()
    return None if found in (Scheduler, PersistentScheduler) else found


class Beat(ConfiguredEntries):
    """The plain entries, which every worker fires. `beat_process.py` runs all else."""

    _error: Exception | None = None

    def __init__(self, app: Any, scheduler: str | None) -> None:
        self._has_own_class = find_scheduler(app, scheduler) is not None
        super().__init__(app, lazy=self._has_own_class)

    def describe(self) -> Frame:
        entries = [
            {"name": name, "task": entry.task, "when": _describe_schedule(entry.schedule)}
            for name, entry in self.schedule.items()
            if _is_plain(entry.schedule)
        ]
        needs_process = self._has_own_class or len(entries) < len(self.schedule) or _has_receivers()
        return {"app_name": str(self.app.main), "entries": entries, "needs_process": needs_process}

    def list_warnings(self) -> Iterator[str]:
        if "django_celery_beat" in sys.modules and not self._has_own_class:
            yield "-B fires only beat_schedule; for django-celery-beat's periodic tasks, add --scheduler django"

    def fire(self, frame: Frame) -> None:
        if time.time() > frame["until"]:
            raise TimeoutError("this process was busy for so long that another worker may have sent the call")
        entry = copy.copy(self.schedule[frame["name"]])
        deadline = self.app.conf.beat_cron_starting_deadline
        late = time.time() - datetime.fromisoformat(frame["due"]).timestamp()
        # A timer is never exact, so a deadline of 0 must not skip every call.
        if isinstance(entry.schedule, crontab) and deadline is not None and late > max(deadline, 1):
            return
        headers = {**(entry.options.get("headers") or {}), "celeriac_due": frame["due"]}
        entry.options = {"task_id": frame["id"], **entry.options, "headers": headers}
        self._error = None
        # Sentry's monitors of beat wrap this method.
        self.apply_entry(entry)
        if self._error is not None:
            raise self._error

    def apply_async(self, *args: Any, **kwargs: Any) -> Any:
        """`apply_entry` only logs an error, but the due time must be tried again."""
        try:
            return super().apply_async(*args, **kwargs)
        except Exception as error:
            self._error = error
            raise


def _is_plain(when: Any) -> bool:
    if type(when) is schedule:
        return when.nowfun is None and not when.relative and when.seconds >= 1
    return type(when) is crontab and when.nowfun is None


def _has_receivers() -> bool:
    receivers = [each for _, each in (*signals.beat_init.receivers, *signals.beat_embedded_init.receivers)]
    live = (each() if isinstance(each, weakref.ref) else each for each in receivers)
    # Celery's own receiver only closes Django's connections in beat's process.
    return any(each and not getattr(each, "__module__", "").startswith("celery.") for each in live)


def _describe_schedule(when: Any) -> str | float:
    return describe_crontab(when) if isinstance(when, crontab) else float(when.seconds)


def describe_crontab(when: Any) -> str:
    """Writes the values that Celery has expanded. `+` requires both day fields to match."""
    day, weekday = _write_field(when.day_of_month, 1, 31), _write_field(when.day_of_week, 0, 6)
    times = f"{_write_field(when.minute, 0, 59)} {_write_field(when.hour, 0, 23)}"
    return f"{times} {day} {_write_field(when.month_of_year, 1, 12)} {'' if '*' in (day, weekday) else '+'}{weekday}"


def _write_field(given: set[int], first: int, last: int) -> str:
    values = sorted(given)
    step = values[1] - values[0] if len(values) > 2 else 1
    if values == list(range(first, last + 1, step)) and (step == 1 or last in (23, 59)):
        return "*" if step == 1 else f"*/{step}"
    runs = [[value for _, value in run] for _, run in groupby(enumerate(values), lambda pair: pair[1] - pair[0])]
    return ",".join(str(run[0]) if len(run) == 1 else f"{run[0]}-{run[-1]}" for run in runs)
