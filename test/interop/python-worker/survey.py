"""A small application with the kind of bootstep and scheduler that `SURVEY` names. `survey.slow.ts` has the table."""

import json
import os
import sys
from pathlib import Path

from celery import Celery, beat, bootsteps, signals

SETUP = json.loads(os.environ["SHOP_SETUP"])
KINDS = json.loads(os.environ["SURVEY"])
FOLDER, PREFIX = Path(SETUP["folder"]), SETUP["prefix"]
HAS_DATABASE = "database" in KINDS["scheduler"]

app = Celery(
    "survey", broker=KINDS.get("url", SETUP["broker"]), backend=SETUP["backend"]
)
app.conf.update(
    broker_transport_options=SETUP["transport"],
    result_backend_transport_options={"global_keyprefix": SETUP["key_prefix"]},
    control_exchange=f"{PREFIX}celery",
    event_exchange=f"{PREFIX}celeryev",
    task_default_queue=f"{PREFIX}celery",
    worker_proc_alive_timeout=60,
    beat_max_loop_interval=1,
    beat_schedule_filename=str(FOLDER / "schedule"),
    redbeat_redis_url=SETUP["backend"],
    redbeat_key_prefix=SETUP["key_prefix"],
    **KINDS.get("conf", {}),
)


@app.task(name="add")
def add(left, right):
    return left + right


@app.task(name="mark")
def mark(name):
    (FOLDER / name).touch()


class TimerStep(bootsteps.StartStopStep):
    requires = frozenset({"celery.worker.components:Timer"})

    def start(self, parent):
        self.entry = parent.timer.call_repeatedly(0.2, (FOLDER / "alive").touch)

    def stop(self, parent):
        self.entry.cancel()
        (FOLDER / "alive").unlink()


class HubStep(TimerStep):
    requires = frozenset({"celery.worker.components:Hub"})

    def start(self, parent):
        self.entry = parent.consumer.controller.hub.call_repeatedly(
            0.2, (FOLDER / "alive").touch
        )


class ConnectionStep(TimerStep):
    requires = frozenset({"celery.worker.consumer.connection:Connection"})


class TasksStep(TimerStep):
    requires = frozenset({"celery.worker.consumer.tasks:Tasks"})


STEPS = {
    "hub": ("worker", HubStep),
    "connection": ("consumer", ConnectionStep),
    "tasks": ("consumer", TasksStep),
}
if "step" in KINDS:
    blueprint, step = STEPS[KINDS["step"]]
    app.steps[blueprint].add(step)


@signals.worker_ready.connect
def note_queues(sender, **_):
    (FOLDER / "ready").write_text(
        " ".join(queue.name for queue in sender.task_consumer.queues)
    )


ENTRY = {"task": "mark", "schedule": 1.0, "args": ["fired"]}


class OwnScheduler(beat.PersistentScheduler):
    def setup_schedule(self):
        super().setup_schedule()
        self.update_from_dict({"own": ENTRY})


if KINDS["scheduler"] == "celery":
    app.conf.beat_schedule = {"plain": ENTRY}
elif KINDS["scheduler"] == "own":
    app.conf.beat_scheduler = "survey:OwnScheduler"
elif KINDS["scheduler"] == "redbeat":
    app.conf.beat_scheduler = "redbeat.RedBeatScheduler"
elif HAS_DATABASE:
    app.conf.beat_scheduler = {
        "database": "django_celery_beat.schedulers:DatabaseScheduler",
        "own database": "survey_scheduler:OwnDatabaseScheduler",
    }[KINDS["scheduler"]]


def store_entry():
    """Adds the entry where the scheduler keeps its own, so that only the scheduler's class can find it."""
    if KINDS["scheduler"] == "redbeat":
        from redbeat import RedBeatSchedulerEntry

        RedBeatSchedulerEntry("stored", app=app, **ENTRY).save()
    elif HAS_DATABASE:
        import django
        from django.core.management import call_command

        django.setup()
        call_command("migrate", verbosity=0)
        from django_celery_beat.models import IntervalSchedule, PeriodicTask

        interval = IntervalSchedule.objects.create(every=1, period="seconds")
        PeriodicTask.objects.create(
            name="stored", task="mark", args='["fired"]', interval=interval
        )


if __name__ == "__main__":
    if sys.argv[1] == "store":
        store_entry()
    else:
        print("sum", add.delay(2, 3).get(timeout=120))
