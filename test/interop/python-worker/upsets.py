"""Adds jobs to the shop that note each start and end, and run until the test opens their gate."""

import json
import os
import signal
import time

from celery import chord
from kombu import Exchange, Queue
from kombu.common import Broadcast
from shop import FOLDER, SETUP, app


def note(*line):
    with open(FOLDER / "runs", "a") as runs:
        runs.write(json.dumps(line) + "\n")


def job(name, key, gate=None):
    note("start", name)
    while gate and not (FOLDER / gate).exists():
        time.sleep(0.05)
    note("end", name)
    return name


for mode in ("early", "late"):
    app.task(job, name=mode, acks_late=mode == "late")
    limits = {"concurrency": {"key": "key", "max": 1}}
    app.task(job, name=f"limited_{mode}", acks_late=mode == "late", celeriac=limits)

app.task(job, name="roomy", celeriac={"concurrency": {"key": "key", "max": 50}})


@app.task(name="refuse")
def refuse(reason):
    raise PermissionError(reason)


@app.task(name="find_pid")
def find_pid():
    return os.getpid()


@app.task(name="mirror")
def mirror(value):
    return value


if os.environ.get("UPSETS_QUEUES") == "mixed":
    jobs, quorum = Exchange("jobs", "topic"), {"x-queue-type": "quorum"}
    app.conf.task_queues = [
        Queue(app.conf.task_default_queue),
        Queue("safe", jobs, "jobs.safe", queue_arguments=quorum),
        Queue("plain", jobs, "jobs.plain"),
        Queue("everyone", Exchange("news", "fanout"), "news"),
        Broadcast("broadcast_tasks"),
    ]


def send_everywhere():
    for queue in ("safe", "plain", "everyone"):
        app.send_task("early", [queue, queue], queue=queue, countdown=2)
    app.send_task(
        "early",
        ["broadcast", ""],
        exchange="broadcast_tasks",
        routing_key="all",
        exchange_type="fanout",
    )


@app.task(name="crash")
def crash(name, key, gate=None):
    note("start", name)
    os.kill(os.getpid(), signal.SIGKILL)


@app.task(name="note_error")
def note_error(request, error, traceback):
    note("end", f"{request.id} {type(error).__name__}")


@app.task(name="send_member")
def send_member(task):
    member = app.signature(task, ["lost", "key", "never"], task_id="lost")
    chord([member.on_error(note_error.s())])(mirror.s().set(task_id="body"))


# A worker without a limit store refuses tasks that have limits.
if SETUP.get("has_store") is False:
    for limited in ("limited_early", "limited_late", "roomy"):
        app.tasks[limited].celeriac = {}
