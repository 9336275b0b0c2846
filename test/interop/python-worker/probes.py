"""Adds tasks that misbehave or use Celeriac's options to the shop. `PROBES_FAULT` adds what the worker must refuse."""

import contextlib
import os
import signal
import socket
import stat
import subprocess
import time

from celery import bootsteps, chord
from celery.worker.control import inspect_command
from kombu.exceptions import OperationalError
from shop import FOLDER, PREFIX, app

from celeriac.history import install

install(app, prefix=PREFIX, record_calls=False)


@inspect_command()
def app_name(state):
    return state.app.main


def retry_in_outage(self):
    """The first retry finds the broker gone."""
    if self.request.retries > 0:
        return self.request.retries
    mark, publish = FOLDER / f"outage-{self.request.id}", app.amqp.send_task_message

    def refuse(*_, **__):
        app.amqp.send_task_message = publish
        mark.touch()
        raise OperationalError("Connection refused")

    if not mark.exists():
        app.amqp.send_task_message = refuse
    raise self.retry(countdown=0)


for suffix, limits in {"": {}, "_once": {"unique": {"for": 0}}}.items():
    options = {"bind": True, "acks_late": True, "celeriac": limits}
    app.task(name=f"retry_in_outage{suffix}", **options)(retry_in_outage)


@app.task(name="misbehave", celeraic={"rate": {"limit": "1/h"}})
def misbehave(how):
    if how == "crash":
        os.kill(os.getpid(), signal.SIGSEGV)
    if how == "hang":
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        (FOLDER / "program").write_text(str(subprocess.Popen(["sleep", "600"]).pid))
    for descriptor in range(3, 64) if how == "flood" else ():
        with contextlib.suppress(OSError):
            if stat.S_ISSOCK(os.fstat(descriptor).st_mode) and _is_local(descriptor):
                os.write(descriptor, b"\xff" * 10_000_000)
    time.sleep(600)


def _is_local(descriptor):
    with socket.socket(fileno=os.dup(descriptor)) as copy:
        return copy.family == socket.AF_UNIX


@app.task(name="charge", celeriac={"tags": ["tenant"]})
def charge(tenant, password, fails=False):
    if fails:
        raise PermissionError(f"{password} is wrong")
    return {"tenant": tenant, "token": "issued-token"}


if os.environ.get("PROBES_RELEASE") == "old":
    app.conf.celeriac_wait_for_newer_worker = None

    @app.task(name="greet")
    def greet(name):
        return name


if os.environ.get("PROBES_RELEASE") == "new":

    @app.task(name="greet")
    def greet_with_title(name, title=""):
        return title + name

    @app.task(name="wave")
    def wave():
        return "waved"


@app.task(name="send_pickle")
def send_pickle():
    charge.apply_async(("pickled", "hunter22"), task_id="pickled", serializer="pickle")


@app.task(name="send_chord")
def send_chord():
    chord([charge.s("other", "hunter22", True)])(
        send_pickle.si().set(task_id="unreached")
    )


@app.task(name="wait_for_file", acks_late=True)
def wait_for_file():
    (FOLDER / "waiting").write_text(str(os.getppid()))
    while not (FOLDER / "go").exists():
        time.sleep(0.05)
    return "done"


fault = os.environ.get("PROBES_FAULT")
if fault == "settings":
    app.steps["consumer"].add(type("Audit", (bootsteps.ConsumerStep,), {}))
    app.conf.update(
        worker_pool="celery.concurrency.base:BasePool", worker_consumer="shop:Consumer"
    )
    charge.Strategy = "shop:strategy"
    charge.celeriac = {"tags": ["tennant"]}
    app.conf.beat_scheduler = "shop:Missing"
    app.conf.broker_transport_options["polling"] = 1
    app.conf.task_queues[1].no_ack = True
if fault == "broker":
    app.conf.broker_url = "memory://"
if fault == "option":
    charge.celeriac = {"tag": ["tenant"]}
if fault == "import":
    raise ImportError("a module is missing")
