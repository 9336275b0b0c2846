"""Adds a scheduler class of its own to the shop. An entry is due when the test writes a new turn into a file."""

import json
import os
from datetime import timedelta

from celery import signals
from celery.beat import BeatLazyFunc, PersistentScheduler
from celery.schedules import schedule
from shop import FOLDER, app, wait_for_mark

WORKER = os.environ.get("TURNS_WORKER")


def write(name, *fields):
    with open(FOLDER / name, "a") as file:
        file.write(json.dumps(fields) + "\n")


def read_turn(field):
    """The file has the latest turn and its time."""
    path = FOLDER / "turn"
    return json.loads(path.read_text())[field] if path.exists() else 0


class EachTurn(schedule):
    def is_due(self, last_run_at):
        return read_turn(1) > last_run_at.timestamp(), 0.1


class Noting:
    def tick(self, *args, **kwargs):
        write("passes", WORKER, os.getpid())
        if (FOLDER / "crash").exists():
            raise RuntimeError("the scheduler is broken")
        return super().tick(*args, **kwargs)

    def close(self):
        write("signals", WORKER, "close")
        super().close()


class Scheduler(Noting, PersistentScheduler):
    pass


@app.task(name="fired")
def fired(label):
    write("ran", label)


@signals.after_task_publish.connect(sender="fired")
def note_firing(headers, body, **_):
    """Firings are counted here, because a frozen worker holds up the calls that it has received."""
    write("fired", body[0][0], headers["celeriac_due"])


@app.task(name="linger")
def linger():
    write("lingers")
    wait_for_mark("go")


if "TURNS_QUIET" not in os.environ:
    for name in ("beat_init", "beat_embedded_init"):
        getattr(signals, name).connect(
            lambda name=name, **_: write("signals", WORKER, name), weak=False
        )

app.conf.beat_schedule = {
    "turns": {
        "task": "fired",
        "schedule": EachTurn(timedelta(seconds=1)),
        "args": [BeatLazyFunc(read_turn, 0)],
    },
}
if "TURNS_PLAIN" in os.environ:
    for label, seconds in {"plain": 1, "hasty": 0.3}.items():
        app.add_periodic_task(seconds, fired.s(label), name=label)
