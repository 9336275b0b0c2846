"""Records each firing where the next holder of the lease finds it. Beat alone would wait for up to three minutes."""

import hashlib
import logging
import sys
import time
from datetime import datetime
from typing import Any, Protocol

from celery.beat import PersistentScheduler, Scheduler

logger = logging.getLogger("celery.beat")

# A class may add entries long after its start. An inherited time waits this long for its entry.
_INHERITED_S = 3_600


class TimeStore(Protocol):
    def load(self) -> dict[str, float]: ...
    def save(self, times: dict[str, float]) -> None: ...


class State:
    def __init__(self, scheduler: Any) -> None:
        self._scheduler = scheduler

    def before_tick(self) -> None:
        pass

    def after_call(self, entry: Any) -> None:
        pass

    def after_tick(self, is_idle: bool) -> None:
        pass


class SyncedState(State):
    """For a class with a store of its own."""

    def after_call(self, entry: Any) -> None:
        self._scheduler.sync()


class DjangoState(State):
    """django-celery-beat's `sync` forgets an entry that it cannot write, which would fire again after an outage."""

    def __init__(self, scheduler: Any) -> None:
        super().__init__(scheduler)
        self._unsaved: dict[str, Any] = {}

    def after_call(self, entry: Any) -> None:
        self._unsaved[entry.name] = entry
        self.before_tick()

    def before_tick(self) -> None:
        db, exceptions = sys.modules["django.db"], sys.modules["django.core.exceptions"]
        for name, entry in list(self._unsaved.items()):
            try:
                db.close_old_connections()
                entry.save()
            except exceptions.ObjectDoesNotExist:
                pass
            except db.Error as error:
                logger.warning("beat: The last run of %s is not saved yet: %r", name, error)
                return
            except exceptions.ValidationError:
                logger.exception("beat: The last run of %s cannot be saved", name)
            del self._unsaved[name]


class LocalState(State):
    """For a class that has its entries in memory or in a file. Their times are shared through the broker."""

    def __init__(self, scheduler: Any, store: TimeStore) -> None:
        super().__init__(scheduler)
        self._store = store
        self._saved = store.load()
        self._inherited = dict(self._saved)
        self._started_at = self._saved_at = time.monotonic()

    def before_tick(self) -> None:
        if time.monotonic() - self._started_at > _INHERITED_S:
            self._inherited.clear()
        for name, entry in self._scheduler.schedule.items() if self._inherited else ():
            last = self._inherited.pop(_digest(name), None)
            # An entry that has never run has the time at which it was made. Any other may come from a newer file.
            if last is not None and (not entry.total_run_count or last > entry.last_run_at.timestamp()):
                entry.last_run_at = datetime.fromtimestamp(last, entry.last_run_at.tzinfo)
                # The scheduler then sorts its entries again.
                self._scheduler.old_schedulers = None

    def after_tick(self, is_idle: bool) -> None:
        # All times are saved together, so thousands of due entries must not cause as many writes.
        if not is_idle and time.monotonic() - self._saved_at < 1:
            return
        times = {_digest(name): entry.last_run_at.timestamp() for name, entry in self._scheduler.schedule.items()}
        times.update(self._inherited)
        if times != self._saved:
            self._store.save(times)
        self._saved, self._saved_at = times, time.monotonic()


def choose_state(scheduler: Any, store: TimeStore) -> State:
    django = sys.modules.get("django_celery_beat.schedulers")
    if django is not None and isinstance(scheduler, django.DatabaseScheduler):
        return DjangoState(scheduler)
    if isinstance(scheduler, PersistentScheduler) or type(scheduler).schedule is Scheduler.schedule:
        return LocalState(scheduler, store)
    return SyncedState(scheduler)


def _digest(name: object) -> str:
    """`add_periodic_task` names an entry after its signature, whose arguments may be secret."""
    return hashlib.sha256(str(name).encode()).hexdigest()[:16]
