"""An ordinary Celery application, which knows nothing of Celeriac. Every hook writes a line into a journal."""

import json
import os
import signal
import sys
import threading
import time
from pathlib import Path

from celery import Celery, Task, bootsteps, signals
from celery.exceptions import Ignore, Reject, SoftTimeLimitExceeded
from celery.worker import state
from celery.worker.request import Request
from kombu import Exchange, Queue

SETUP = json.loads(os.environ["SHOP_SETUP"])
FOLDER = Path(SETUP["folder"])
PREFIX = SETUP["prefix"]
IMPORTED_BY = os.getpid()
POOL = SETUP.get("pool", "prefork")
# Receivers add to this, and a pool that does not fork shows it to the tasks.
prepared = []

app = Celery("shop", broker=SETUP["broker"], backend=SETUP["backend"])
app.conf.update(
    accept_content=["json", "pickle"],
    # Prefork fails an unknown task at once, and most tests compare the two.
    celeriac_wait_for_newer_worker=0,
    broker_transport_options=SETUP["transport"],
    result_backend_transport_options={"global_keyprefix": SETUP["key_prefix"]},
    control_exchange=f"{PREFIX}celery",
    event_exchange=f"{PREFIX}celeryev",
    task_default_queue=f"{PREFIX}celery",
    task_queues=[
        Queue(f"{PREFIX}celery"),
        Queue(
            f"{PREFIX}urgent",
            Exchange(f"{PREFIX}urgent", "topic"),
            "urgent.#",
            max_priority=9,
        ),
    ],
    task_send_sent_event=False,
    worker_lost_wait=0.1,
    worker_proc_alive_timeout=60,
)
app.conf.update(SETUP.get("conf", {}))


def note(task_id, *what, request=None):
    running = app.current_worker_task
    attempt = (
        request.request_dict["retries"]
        if isinstance(request, Request)
        else running and running.request.retries
    )
    with open(FOLDER / "journal", "a") as journal:
        journal.write(
            json.dumps([task_id, attempt or 0, " ".join(map(str, what))]) + "\n"
        )


def wait_for_mark(name):
    while not (FOLDER / name).exists():
        time.sleep(0.01)


def interrupt_once(task_id, stage):
    """A call whose id ends in the name of a stage kills its process there, or waits there to be cancelled."""
    marker = FOLDER / f"reached-{task_id}"
    if str(task_id).endswith(f"@{stage}") and not marker.exists():
        # Prefork silently repeats a call if its main process has not yet heard that the child took it.
        wait_for_mark(f"accepted-{task_id}")
        marker.touch()
        if "cancel" not in task_id:
            os.kill(os.getpid(), signal.SIGKILL)
        wait_for_mark(f"released-{task_id}")


def listen(name, describe):
    def receive(sender=None, **fields):
        task_id, *details = describe(sender, fields)
        note(task_id, name, *details, request=fields.get("request"))
        interrupt_once(task_id, name)

    getattr(signals, name).connect(receive, weak=False)


listen("task_received", lambda _, f: [f["request"].id])
listen("task_prerun", lambda _, f: [f["task_id"]])
listen("task_success", lambda task, _: [task.request.id])
listen("task_postrun", lambda _, f: [f["task_id"], f["state"]])
listen("task_retry", lambda _, f: [f["request"].id, f["reason"]])
listen("task_failure", lambda _, f: [f["task_id"], type(f["exception"]).__name__])
listen(
    "task_revoked",
    lambda _, f: [
        f["request"].id,
        f["terminated"],
        f["signum"] and int(f["signum"]),
        f["expired"],
    ],
)
listen("task_unknown", lambda _, f: [f["id"], f["name"]])
listen(
    "task_rejected", lambda _, f: [f["message"].headers["id"], type(f["exc"]).__name__]
)
listen(
    "after_task_publish", lambda _, f: [f["headers"]["parent_id"], f["headers"]["task"]]
)
for each in ("celeryd_init", "worker_init", "celeryd_after_setup", "worker_ready"):
    listen(each, lambda *_: ["worker"])
for each in ("worker_shutting_down", "worker_shutdown"):
    listen(each, lambda *_: ["worker"])
for each in ("worker_process_init", "worker_process_shutdown"):
    listen(each, lambda *_: [f"child-{os.getpid()}"])
signals.worker_init.connect(lambda **_: prepared.append("init"), weak=False)
if POOL != "prefork":
    signals.worker_ready.connect(lambda **_: prepared.append("ready"), weak=False)


@signals.worker_ready.connect
def restore_revocations(sender, **_):
    queues = sorted(queue.name for queue in sender.task_consumer.queues)
    note("consumer step", "ready", *(name.removeprefix(PREFIX) for name in queues))
    state.revoked.add("revoked-at-start")


@signals.heartbeat_sent.connect
def note_heartbeat(sender, **_):
    with open(FOLDER / "heartbeats", "a") as file:
        file.write(f"{sender.eventer.hostname}\n")


class Liveness(bootsteps.StartStopStep):
    requires = {"celery.worker.components:Timer"}

    def start(self, worker):
        note("worker step", "start", worker.hostname)
        worker.timer.call_repeatedly(0.2, (FOLDER / "alive").touch, priority=10)
        # Celery has no hub with gevent.
        if POOL != "gevent":
            worker.hub.call_later(0.1, self.note_timer)

    def note_timer(self):
        """Only once, because a worker that is killed may or may not get this far."""
        if not (FOLDER / "timer").exists():
            note("hub", "fired")
            (FOLDER / "timer").touch()

    def close(self, worker):
        note("worker step", "close")

    def stop(self, worker):
        note("worker step", "stop")


class Greeter(bootsteps.StartStopStep):
    requires = {"celery.worker.consumer.tasks:Tasks"}

    def start(self, consumer):
        note("consumer step", "start", consumer.hostname)

    def shutdown(self, consumer):
        (FOLDER / "farewell").touch()


app.steps["worker"].add(Liveness)
app.steps["consumer"].add(Greeter)


class NotedRequest(Request):
    def on_accepted(self, *args, **kwargs):
        super().on_accepted(*args, **kwargs)
        (FOLDER / f"accepted-{self.id}").touch()

    def on_timeout(self, soft, timeout):
        note(self.id, "Request.on_timeout", soft, timeout)
        super().on_timeout(soft, timeout)

    def on_failure(self, exc_info, *args, **kwargs):
        note(self.id, "Request.on_failure", exc_info.type.__name__, request=self)
        super().on_failure(exc_info, *args, **kwargs)


class Noted(Task):
    Request = NotedRequest

    def before_start(self, task_id, *_):
        note(task_id, "before_start")

    def on_success(self, _value, task_id, *_):
        note(task_id, "on_success")

    def on_retry(self, error, task_id, *_):
        note(task_id, "on_retry", repr(error))
        (FOLDER / f"retried-{task_id}-{self.request.retries}").touch()

    def on_failure(self, error, task_id, *_):
        note(task_id, "on_failure", type(error).__name__)

    def after_return(self, state, _value, task_id, *_):
        note(task_id, "after_return", state)


def task(**options):
    return app.task(base=Noted, bind=True, **options)


@task()
def add(self, left, right):
    interrupt_once(self.request.id, "body")
    return left + right


@task(acks_late=True, reject_on_worker_lost=True)
def add_late(self, left, right):
    interrupt_once(self.request.id, "body")
    return left + right


@task()
def total(self, numbers):
    return sum(numbers)


@task()
def describe(self, *args):
    request = self.request
    route = {
        **request.delivery_info,
        "priority": request.delivery_info["priority"] or 0,
    }
    return repr(
        [
            args,
            route,
            request.get("tenant"),
            request.hostname,
            [os.getpid(), os.getppid()].index(IMPORTED_BY),
            threading.current_thread() is threading.main_thread(),
            prepared,
        ]
    ).replace(PREFIX, "")


@task()
def fail(self, *_):
    raise KeyError("no such order")


@task()
def flaky(self, countdown):
    # Celery stores RETRY after it has sent the next attempt, and can write it over that one's SUCCESS.
    if self.request.retries:
        wait_for_mark(f"retried-{self.request.id}-{self.request.retries - 1}")
    if self.request.retries < 2:
        raise self.retry(exc=OSError("busy"), countdown=countdown)
    return [self.request.retries, sorted(self.request.headers or {})]


@task(acks_late=True)
def replaced(self):
    raise self.replace(add.s(20, 22))


@task(acks_late=True)
def give_up(self, how):
    if how == "exit":
        sys.exit(3)
    if how == "requeue" and self.request.delivery_info["redelivered"]:
        return "came back"
    raise Ignore() if how == "ignore" else Reject("not now", requeue=how == "requeue")


@task(track_started=True)
def hang(self, catches=False):
    try:
        note(self.request.id, "hangs")
        time.sleep(600)
    except SoftTimeLimitExceeded:
        if catches:
            return "cleaned up"
        raise


@task()
def outlast(self):
    time.sleep(1)
    return "outlasted"


@task()
def meet(self, number, count):
    """Ends only when so many calls run at once, and fails if its number is odd."""
    (FOLDER / f"met-{number}").touch()
    for other in range(count):
        wait_for_mark(f"met-{other}")
    if number % 2:
        raise KeyError(self.request.id)
    return self.request.id


@task()
def unencodable(self):
    return object()


@task(send_events=False)
def quiet(self):
    return "quiet"


@task()
def find_process(self, mebibytes=0):
    app.hoard = b"x" * (mebibytes << 20)
    return os.getpid()


@app.task
def errback(request, error, _traceback):
    note(request.id, "errback", type(error).__name__)


if "DJANGO_SETTINGS_MODULE" in os.environ:
    from django.db import connection
    from django.db.backends.signals import connection_created

    # The application leaves a connection open in the main process, which no child may use.
    @signals.celeryd_after_setup.connect
    def open_connection(**_):
        connection.ensure_connection()

    def note_connection(**_):
        if app.current_worker_task:
            note(app.current_worker_task.request.id, "connection_created")

    connection_created.connect(note_connection)

    @task()
    def query(self):
        was_closed = connection.connection is None
        connection.cursor().execute("select 1")
        return was_closed


if "otherPython" in SETUP and "hooks" not in SETUP:
    import sentry_sdk
    from sentry_sdk.transport import Transport

    class Journal(Transport):
        def capture_envelope(self, envelope):
            event = envelope.get_event() or {}
            task_id = event.get("tags", {}).get("celery_task_id")
            if task_id:
                note(
                    task_id,
                    "sentry",
                    event["transaction"],
                    event["exception"]["values"][-1]["type"],
                )

    sentry_sdk.init("http://key@localhost/1", transport=Journal)
