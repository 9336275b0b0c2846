"""Adds tasks to the shop that show what the pools do beyond Celery's own. `POOLS_CASE` changes the application."""

import asyncio
import multiprocessing
import os
import subprocess
import time
from concurrent.futures import ProcessPoolExecutor

from celery import Task, bootsteps, signals
from celery.exceptions import SoftTimeLimitExceeded, WorkerShutdown
from kombu import Queue
from kombu.exceptions import OperationalError
from shop import FOLDER, PREFIX, app, wait_for_mark

CASE = os.environ.get("POOLS_CASE")


@app.task(name="convert")
def convert(name):
    program = subprocess.Popen(["sleep", "600"])
    (FOLDER / f"program-{name}").write_text(str(program.pid))
    time.sleep(600)


@app.task(name="train")
def train(seconds):
    try:
        (FOLDER / "training").touch()
        time.sleep(600)
    except SoftTimeLimitExceeded:
        time.sleep(seconds)
        return "saved"


@signals.task_postrun.connect
def note_state(task_id, **_):
    (FOLDER / f"state-{task_id}").write_text(app.AsyncResult(task_id).state)


def hide(function):
    """A decorator that does not show what it wraps."""

    def call(*args):
        return function(*args)

    return call


@app.task(name="fetch", bind=True, autoretry_for=[OSError], default_retry_delay=0)
async def fetch(self, page):
    await asyncio.sleep(0)
    if not self.request.retries:
        raise OSError("busy")
    return [page, self.request.id]


@app.task(name="notify", ignore_result=True)
@hide
async def notify(name):
    (FOLDER / name).touch()


@app.task(name="plain_coroutine")
async def plain_coroutine():
    return "awaited"


@app.task(name="await_directly")
def await_directly():
    return asyncio.run(plain_coroutine())


@app.task(name="report_failure")
async def report_failure(request, error, traceback):
    (FOLDER / "errback").touch()


@app.task(name="call_in_place")
def call_in_place():
    notify.map(["item"]).delay()
    spread.si("unknown method").on_error(report_failure.s()).delay()


class Awaiting(Task):
    def __call__(self):
        return asyncio.run(self.run())


class InContext(Task):
    def __call__(self):
        return self.run()


for base in (Awaiting, InContext):

    @app.task(name=base.__name__, base=base)
    async def in_custom_call():
        return "awaited"


@app.task(name="spread")
def spread(method):
    with ProcessPoolExecutor(1, multiprocessing.get_context(method)) as pool:
        return pool.submit(abs, -3).result()


@app.task(name="send_to_full_queue")
def send_to_full_queue():
    """Only a confirmed publish learns that RabbitMQ has refused the message."""
    arguments = {"x-max-length": 0, "x-overflow": "reject-publish"}
    queue = Queue(
        f"{PREFIX}full", routing_key=f"{PREFIX}full", queue_arguments=arguments
    )
    try:
        app.send_task("notify", queue=queue, retry=False)
    except OperationalError as error:
        return repr(error.__cause__)
    finally:
        with app.connection() as connection:
            queue(connection.default_channel).delete()


@app.task(name="use_joblib")
def use_joblib():
    from joblib import Parallel, delayed

    return os.getpid() not in Parallel(2)(delayed(os.getpid)() for _ in range(2))


@app.task(name="shut_down")
def shut_down():
    raise WorkerShutdown


@app.task(name="leave")
def leave():
    raise SystemExit(3)


waiting = []


@app.task(name="gather", bind=True)
def gather(self, count):
    waiting.append(self.request.id)
    while len(waiting) < count:
        time.sleep(0.5)
    return self.request.id


@app.task(name="limited", celeriac={"concurrency": {"key": "tenant", "max": 1}})
def limited(tenant):
    mark = FOLDER / f"limited-{tenant}"
    mark.touch(exist_ok=False)
    time.sleep(0.1)
    mark.unlink()
    return tenant


@app.task(name="hold", acks_late=True)
def hold():
    (FOLDER / "holding").touch()
    wait_for_mark("go")
    return "done"


if CASE == "slow child":

    @signals.worker_process_init.connect
    def start_slowly(**_):
        if not (FOLDER / "was-slow").exists():
            (FOLDER / "was-slow").touch()
            time.sleep(600)

    app.conf.worker_proc_alive_timeout = 2
if CASE == "early connection":
    app.producer_pool.acquire().release()
if CASE == "gevent setting":
    app.conf.worker_pool = "gevent"
if CASE == "connection step":

    class Topology(bootsteps.StartStopStep):
        def start(self, consumer):
            consumer.connection.channel()

    app.steps["consumer"].add(Topology)
