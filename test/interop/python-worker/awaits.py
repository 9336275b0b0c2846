"""Adds `async def` tasks to the shop. With `AWAITS_STYLE=def`, the compared ones are ordinary functions."""

import asyncio
import contextlib
import contextvars
import functools
import logging
import os
import threading
import time

from celery import Task, current_task, signals
from celery.app.log import TaskFormatter
from celery.exceptions import Ignore, SoftTimeLimitExceeded
from celery.utils.log import get_task_logger
from shop import FOLDER, SETUP, Noted, app, note, wait_for_mark

IS_ASYNC = os.environ.get("AWAITS_STYLE") != "def"
# Without hooks before it, a coroutine starts ahead of the tracer. Without any, its success needs no thread.
HOOKS = SETUP.get("hooks", "all")
logger = get_task_logger(__name__)
logger.setLevel(logging.INFO)
logger.propagate = False
owner = contextvars.ContextVar("owner", default=None)
gates = {}


class JournalHandler(logging.Handler):
    def emit(self, record):
        note(record.args[0], "log", self.format(record))


logger.addHandler(handler := JournalHandler())
handler.setFormatter(TaskFormatter("%(task_id)s %(message)s"))


@signals.task_prerun.connect
def set_owner(task_id, **_):
    owner.set(task_id)


@signals.task_postrun.connect
def note_owner(task_id, **_):
    note(task_id, "owner", owner.get())
    # Celery's child would keep it for its next call.
    if not IS_ASYNC:
        owner.set(None)


NotedAfter = type(
    "NotedAfter",
    (Task,),
    {
        name: vars(Noted)[name]
        for name in ("on_success", "on_retry", "on_failure", "after_return")
    },
)
BASE = {"all": Noted, "after": NotedAfter, "none": Task}[HOOKS]
if HOOKS != "all":
    signals.task_received.receivers.clear()
    signals.task_prerun.receivers.clear()
if HOOKS == "none":
    signals.task_success.receivers.clear()
    signals.task_postrun.receivers.clear()


async def watch_mark(name):
    while not (FOLDER / name).exists():
        await asyncio.sleep(0.02)


async def wait_at(gate, task_id):
    """All calls of a process share one future, which fails in any other loop."""
    if IS_ASYNC:
        with open(FOLDER / f"at-{gate}", "a") as file:
            file.write(f"{task_id} {os.getpid()}\n")
        if gate not in gates:
            gates[gate] = asyncio.ensure_future(watch_mark(gate))
        await asyncio.shield(gates[gate])


async def in_new_task(coroutine):
    return await (asyncio.create_task(coroutine) if IS_ASYNC else coroutine)


def compared(**options):
    def declare(function):
        @functools.wraps(function)
        def run_through(*args):
            try:
                function(*args).send(None)
            except StopIteration as stop:
                return stop.value

        body = function if IS_ASYNC else run_through
        return app.task(name=function.__name__, base=BASE, bind=True, **options)(body)

    return declare


async def look_around(task):
    return [task.request.id, current_task.request.id, current_task.name, owner.get()]


@compared(acks_late=True)
async def visit(self, name):
    owner.set(owner.get() or name)
    before = await look_around(self)
    logger.info("%s arrives", name)
    await wait_at("open", name)
    logger.info("%s leaves", name)
    if name.endswith("0"):
        report.apply_async(task_id=f"{name}-sent")
    seen = [before, await look_around(self), await in_new_task(look_around(self))]
    owner.set(f"{name} has set it")
    return seen


@app.task(name="report", bind=True)
def report(self):
    return [self.request.parent_id, self.request.root_id]


@compared(autoretry_for=[OSError], default_retry_delay=0, max_retries=2)
async def misbehave(self, how):
    if IS_ASYNC:
        await asyncio.sleep(0)
    elif self.request.retries:
        # On Celery's worker, an attempt can overtake the storing of the last one's RETRY.
        wait_for_mark(f"retried-{self.request.id}-{self.request.retries - 1}")
    if how == "retry" and not self.request.retries:
        raise self.retry(exc=KeyError("once"))
    if how == "exhaust":
        raise OSError("always")
    if how == "fail":
        raise ValueError("bad")
    if how == "replace":
        return self.replace(total.s([1, 2]))
    if how in ("progress", "ignore"):
        meta = {"done": 1}
        self.update_state(state="PROGRESS", meta=meta)
        meta["done"] = 2
    if how == "ignore":
        raise Ignore
    return [how, self.request.retries]


@compared()
async def total(self, numbers, more=0):
    return (sum(numbers) if isinstance(numbers, list) else numbers) + more


@app.task(name="block")
def block(gate):
    (FOLDER / f"blocking-{gate}").write_text(str(os.getpid()))
    wait_for_mark(gate)
    return gate


def declare_waiting(name, **options):
    @app.task(name=name, bind=True, **options)
    async def wait(self, gate, tenant=None):
        try:
            await wait_at(gate, self.request.id)
        except asyncio.CancelledError:
            (FOLDER / f"cancelled-{self.request.id}").touch()
            raise
        return os.getpid()


declare_waiting("wait_early")
declare_waiting("wait_late", acks_late=True)
# With django-db, there is no limit store.
HAS_STORE = "DJANGO_SETTINGS_MODULE" not in os.environ
LIMIT = {"concurrency": {"key": "tenant", "max": 2}} if HAS_STORE else None
declare_waiting("wait_limited", celeriac=LIMIT)


@app.task(name="block_limited", celeriac=LIMIT)
def block_limited(gate, tenant):
    return block(gate)


@app.task(name="save_at_limit")
async def save_at_limit():
    try:
        await asyncio.sleep(600)
    except SoftTimeLimitExceeded:
        async with asyncio.timeout(600):
            await asyncio.sleep(0)
        return "saved"


@app.task(name="ignore_cancellation")
async def ignore_cancellation():
    try:
        while True:
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(600)
    finally:
        (FOLDER / "closed").touch()


@app.task(name="block_loop")
async def block_loop():
    time.sleep(600)


@app.task(name="hold_interpreter")
async def hold_interpreter():
    sum(range(10**15))


@app.task(name="crash", acks_late=True)
async def crash():
    os._exit(7)


@app.task(name="raise_base")
async def raise_base(name):
    raise {"exit": SystemExit, "cancel": asyncio.CancelledError}[name]


@app.task(name="silent", bind=True, ignore_result=True, acks_late=True)
async def silent(self, gate):
    await wait_at(gate, self.request.id)
    await asyncio.sleep(0.2)


@app.task(name="count_threads")
async def count_threads():
    return sum(thread.name == "Call" for thread in threading.enumerate())


@signals.worker_process_init.connect
def note_loop(**_):
    async def remember():
        gates["first loop"] = asyncio.get_running_loop()

    asyncio.get_event_loop().run_until_complete(remember())


@app.task(name="use_others", bind=True)
async def use_others(self):
    with contextlib.suppress(TypeError):
        return total.apply([1], throw=True).result
    sent = await asyncio.to_thread(report.apply_async, task_id="from-thread")
    is_same_loop = gates["first loop"] is asyncio.get_running_loop()
    return [await total(1, 2), self.request.id, sent.id, is_same_loop]


@app.task(name="retry_in_vain", bind=True, acks_late=True)
async def retry_in_vain(self):
    raise self.retry(serializer="unknown")


@app.task(name="hidden")
def hidden():
    return save_at_limit()


@app.task(name="log_in", history={"redact": ["pin"]})
async def log_in(account):
    raise PermissionError(f"{account.pop('pin')} is wrong")


@app.task(name="query")
async def query():
    from django_celery_results.models import TaskResult

    return await TaskResult.objects.filter(task_id="nothing").acount()
