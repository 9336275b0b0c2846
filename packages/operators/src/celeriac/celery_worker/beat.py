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
from celery.beat import Scheduler
from celery.schedules import crontab, schedule

from . import Frame, Refusal

_OWN_SCHEDULERS = ("celery.beat.PersistentScheduler", "celery.beat.Scheduler")
_KEEP_BEAT = "leave out -B, and keep running celery beat"


class Beat(Scheduler):  # type: ignore[misc]
    _error: Exception | None = None

    def __init__(self, app: Any, scheduler: str | None) -> None:
        super().__init__(app, lazy=True)
        self.merge_inplace(app.conf.beat_schedule)
        self.install_default_entries(self.schedule)
        problems = [f"the beat entry {each.name} {text}" for each in self.schedule.values() for text in _check(each)]
        scheduler = str(scheduler or app.conf.beat_scheduler)
        if scheduler.replace(":", ".") not in _OWN_SCHEDULERS:
            problems.append(f"the beat scheduler {scheduler} is not supported; {_KEEP_BEAT}")
        if problems:
            raise Refusal(*problems)

    def describe(self) -> list[Frame]:
        return [
            {"name": name, "task": entry.task, "when": _describe_schedule(entry.schedule)}
            for name, entry in self.schedule.items()
        ]

    def list_warnings(self) -> Iterator[str]:
        if "django_celery_beat" in sys.modules:
            yield "-B fires only beat_schedule, and none of the periodic tasks in django-celery-beat's database"
        for name in ("beat_init", "beat_embedded_init"):
            live = (each() if isinstance(each, weakref.ref) else each for _, each in getattr(signals, name).receivers)
            # Celery's own receiver only closes Django's connections in beat's process.
            if any(each and not getattr(each, "__module__", "").startswith("celery.") for each in live):
                yield f"the signal {name} has a receiver, but this worker never sends it"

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


def _check(entry: Any) -> Iterator[str]:
    when = entry.schedule
    if type(when) not in (crontab, schedule):
        yield f"has the schedule {type(when).__name__}, which is not supported; {_KEEP_BEAT}"
    elif when.nowfun is not None:
        yield f"has a nowfun, which is not supported; {_KEEP_BEAT}"
    elif type(when) is schedule and when.relative:
        yield "is relative, which is not supported; use a crontab"
    elif type(when) is schedule and when.seconds < 1:
        yield "has an interval of less than a second, which is not supported"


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
