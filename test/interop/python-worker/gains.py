"""Adds limits and a `beat_schedule` to the shop. `GAINS_FAULT` adds what the worker must refuse."""

import json
import os
import time
import uuid

from celery import chain, chord
from celery.schedules import crontab
from shop import FOLDER, PREFIX, app

PER_TENANT = {"concurrency": {"key": "tenant", "max": 1, "name": "tenant"}}


def write(name, *fields):
    with open(FOLDER / name, "a") as file:
        file.write(json.dumps(fields) + "\n")


@app.task(name="hold", bind=True, acks_late=True, celeriac=PER_TENANT)
def hold(self, label, tenant="acme", retries=0):
    """Runs until the file `go` exists."""
    write("holds", "start", label, str(tenant), os.getppid(), self.request.headers)
    while not (FOLDER / "go").exists():
        time.sleep(0.02)
    write("holds", "end", label, str(tenant))
    if self.request.retries < retries:
        raise self.retry(countdown=0)
    return label


@app.task(name="rare", celeriac={"rate": {"key": ["tenant", "kind"], "limit": "1/h"}})
def rare(tenant, *, kind=None):
    return tenant


@app.task(name="echo")
def echo(value):
    return value


@app.task(name="send_canvas")
def send_canvas():
    """All calls name one tenant, each in another way."""
    tenant = uuid.UUID(int=7)
    members = [
        hold.s("a", tenant, 1),
        chain(hold.s("b", tenant=str(tenant)), hold.s(tenant=tenant)),
    ]
    chord(members, echo.s().set(task_id="joined")).delay()
    hold.apply_async(["p"], task_id="pickled", serializer="pickle")


@app.task(name="doomed", bind=True)
def doomed(self):
    """It waits to be killed, unless it is a retry."""
    if self.request.id == "doomed":
        time.sleep(600)
    return [self.request.headers["shop"], self.request.timelimit]


@app.task(name="keep")
def keep(value, label):
    write("kept", label, value)


@app.task(name="send_doomed")
def send_doomed():
    first = doomed.s().set(task_id="doomed", headers={"shop": "x"}, time_limit=900)
    first.link(keep.s("callback"))
    chain(first, keep.s("chain")).delay()


@app.task(name="tick", bind=True)
def tick(self, *args, **kwargs):
    request = self.request
    due = request.celeriac_due
    route = request.delivery_info["routing_key"]
    write("ticks", due, args, kwargs, route, request.timelimit, request.headers["shop"])


app.conf.timezone = "Europe/Berlin"
app.conf.task_routes = {"tick": {"queue": f"{PREFIX}urgent", "routing_key": "urgent.t"}}
app.conf.beat_schedule = {
    "often": {
        "task": "tick",
        "schedule": 1,
        "args": [1],
        "kwargs": {"b": 2},
        "options": {"time_limit": 50, "headers": {"shop": "x"}},
    },
}
app.add_periodic_task(crontab(0, 9, "mon", "1-7"), echo.s("hunter22"))

fault = os.environ.get("GAINS_FAULT")
if fault == "options":
    echo.celeriac = {"unique": {}}
    keep.celeriac = {"concurrency": {"max": lambda: 1}}
    rare.celeriac = {"rate": {"limit": "often"}}
if fault == "keys":
    echo.celeriac = {"concurrency": {"key": "tenant", "max": 1}}
    keep.celeriac = {"rate": {"key": lambda pk: pk, "limit": 1}}
    doomed.celeriac = {"concurrency": {"max": 2, "name": "tenant"}}
    rare.celeriac = {"debounce": {"wait": 2, "max_wait": 1}}
    tick.celeriac = {"concurrency": {"max": 1, "ordered": True}}
if fault == "store":
    app.conf.result_backend = "rpc://"
