"""Starts the worker whose command it is given, plays the calls, and prints what became of each as JSON."""

import collections
import datetime
import decimal
import json
import os
import re
import subprocess
import sys
import threading
import time

import celery
import shop
from celery import chord, group
from shop import FOLDER, POOL, PREFIX, SETUP, app

IS_LONG = SETUP["is_long"]
HAS_DJANGO = "DJANGO_SETTINGS_MODULE" in os.environ
ANSWER_S = 120
LATER_STAGES = ("after_task_publish", "task_success", "task_postrun")
STAGES = ("task_prerun", "body", *LATER_STAGES) if IS_LONG else ("body",)
TERMINATES = POOL in ("prefork", "gevent")
# Celery's gevent pool has learnt to terminate in 5.5.
CAN_COMPARE_TERMINATE = POOL != "gevent" or celery.VERSION >= (5, 5)
events = collections.defaultdict(list)
finished = set()
expected = []


def read_journal():
    journal = collections.defaultdict(list)
    path = FOLDER / "journal"
    lines = path.read_text().split("\n")[:-1] if path.exists() else ()
    # A retry may begin before the attempt that has sent it has ended.
    for task_id, _, what in sorted(map(json.loads, lines), key=lambda line: line[1]):
        journal[task_id].append(what)
    return journal


def wait_until(is_done, what):
    deadline = time.monotonic() + ANSWER_S
    while not is_done():
        assert time.monotonic() < deadline and worker.poll() is None, (
            f"gave up on {what}: {read_journal()}"
        )
        time.sleep(0.1)


def wait_for_line(task_id, start):
    wait_until(
        lambda: any(line.startswith(start) for line in read_journal()[task_id]),
        f"{start} of {task_id}",
    )


def wait_for_ends():
    wait_until(
        lambda: all(app.AsyncResult(each).ready() for each in expected), expected
    )


def tidy(text):
    """Leaves out what differs between any two runs, and the number that billiard gives its jobs."""
    return re.sub(r" Job: \d+|0x[0-9a-f]+|[0-9a-f-]{36}", "", str(text))


def capture_events(is_listening):
    def keep(event):
        fields = (
            "name",
            "args",
            "result",
            "exception",
            "retries",
            "requeue",
            "terminated",
            "expired",
        )
        details = [f"{name}={tidy(event[name])}" for name in fields if name in event]
        events[event.get("uuid")].append(" ".join([event["type"], *details]))
        receiver.should_stop = event["type"] == "worker-offline"

    with app.connection() as connection:
        receiver = app.events.Receiver(connection, handlers={"*": keep})
        receiver.on_consume_ready = lambda *_, **__: is_listening.set()
        receiver.capture(wakeup=False)


def named(task_id, signature, *, ends=True, **options):
    if ends:
        expected.append(task_id)
    return signature.set(task_id=task_id, **options).on_error(shop.errback.s())


def play_plain_calls():
    values = (
        2**70,
        1.0,
        decimal.Decimal("0.10"),
        datetime.date(2027, 1, 2),
        b"\xff",
        "é",
        {"b": 1, "2": 2},
    )
    for signature in (
        named("success", shop.add.s(1, 2)),
        named(
            "json",
            shop.describe.s(*values),
            headers={"tenant": "acme"},
            compression="gzip",
        ),
        named("pickle", shop.describe.s({1}, range(3)), serializer="pickle"),
        named(
            "topic",
            shop.describe.s(),
            queue=f"{PREFIX}urgent",
            routing_key="urgent.mail",
            priority=3,
        ),
        named("failure", shop.fail.s()),
        named("bad-result", shop.unencodable.s()),
        named("quiet", shop.quiet.s()),
        named("retry", shop.flaky.s(0), headers={"tenant": "acme"}),
        named("delayed-retry", shop.flaky.s(1.5)),
        named("~replaced", shop.replaced.s()),
        named("ignored", shop.give_up.s("ignore"), ends=False),
        named("rejected", shop.give_up.s("reject"), ends=False),
        shop.add.s(1, 2).set(task_id="unaccepted", serializer="yaml"),
        named("unknown", app.signature("shop.missing")),
        named("chain-1", shop.add.s(1, 1)) | named("chain-2", shop.add.s(2)),
        named("broken-1", shop.fail.s()) | named("broken-2", shop.add.s(2), ends=False),
        chord(
            [named(f"part-{n}", shop.add.s(n, n)) for n in (1, 2)],
            named("body", shop.total.s()),
        ),
        named("built-in", app.signature("celery.accumulate", (1, 2))),
    ):
        signature.delay()
    if HAS_DJANGO:
        named("query", shop.query.s()).delay()
    wait_for_ends()


def play_crowd():
    count = 1 if POOL == "solo" else int(SETUP["flags"][1])
    for number in range(count):
        named(f"meet-{number}", shop.meet.s(number, count)).delay()
    wait_for_ends()


def play_interruptions():
    if POOL == "prefork":
        named("~soft", shop.hang.s(True), soft_time_limit=2).delay()
    else:
        named("no-soft-limit", shop.outlast.s(), soft_time_limit=0.1).delay()
    if TERMINATES:
        named("~hard", shop.hang.s(), time_limit=2).delay()
    else:
        named("no-hard-limit", shop.outlast.s(), time_limit=0.1).delay()
    # The worker has obeyed the revocation when it answers the next command.
    app.control.revoke("revoked")
    app.control.ping(limit=1, timeout=ANSWER_S)
    named("revoked", shop.add.s(1, 2)).delay()
    named("revoked-at-start", shop.add.s(1, 2)).delay()
    wait_for_line("revoked-at-start", "task_revoked")
    wait_for_line("revoked", "task_revoked")
    wait_for_ends()


def cancel_at(stage, terminate):
    task_id = f"~cancel-{'terminate' if terminate else 'only'}@{stage}"
    link = shop.quiet.si().set(task_id=f"after-{task_id.replace('@', '-')}")
    named(task_id, shop.add_late.s(1, 2), link=link).delay()
    wait_until((FOLDER / f"reached-{task_id}").exists, task_id)
    app.control.revoke(task_id, terminate=terminate)
    if terminate and TERMINATES:
        wait_for_line(task_id, "task_revoked")
    else:
        # Celery's solo pool answers nothing while a call runs.
        if POOL != "solo":
            app.control.ping(limit=1, timeout=ANSWER_S)
        (FOLDER / f"released-{task_id}").touch()
        wait_for_line(task_id, "task_postrun")


def play_cancels():
    for stage in STAGES:
        cancel_at(stage, terminate=False)
        if CAN_COMPARE_TERMINATE:
            cancel_at(stage, terminate=True)
    wait_for_ends()


def play_worker_kills():
    """Without a fork, a call that kills its process takes the worker with it."""
    global worker
    for stage in STAGES:
        # Whether the callback runs before the kill is a race, so it gets no name and no line in the report.
        named(f"late@{stage}", shop.add_late.s(1, 2), link=shop.quiet.si()).delay()
        worker.wait(ANSWER_S)
        before = len(read_journal()[f"late@{stage}"])
        worker = start_worker()
        wait_until(
            lambda: "task_postrun SUCCESS" in read_journal()[f"late@{stage}"][before:],
            stage,
        )
        wait_for_idle_worker()


def wait_for_idle_worker():
    inspect = app.control.inspect(["shop@test"], timeout=ANSWER_S)
    wait_until(
        lambda: (
            not any(inspect.reserved()["shop@test"] + inspect.active()["shop@test"])
        ),
        "an idle worker",
    )
    return inspect


def start_worker():
    flags = ["-E", "-n", "shop@test", "-l", "INFO", "-P", POOL, *SETUP["flags"]]
    return subprocess.Popen([*sys.argv[1:], *flags], stdout=sys.stderr)


def play_kills():
    for stage in STAGES:
        for kind, task in (("early", shop.add), ("late", shop.add_late)):
            link = shop.quiet.si().set(task_id=f"~after-{kind}-{stage}")
            named(f"{kind}@{stage}", task.s(1, 2), link=link).delay()
    if IS_LONG:
        named("~exit", shop.give_up.s("exit")).delay()
        named("requeued", shop.give_up.s("requeue")).delay()
        chord(
            group([named("part@body", shop.add.s(1, 1))]),
            named("lost-body", shop.total.s()),
        ).delay()
    wait_for_ends()


def count_processes(mebibytes):
    return len(
        {
            shop.find_process.delay(mebibytes).get(ANSWER_S, interval=0.05)
            for _ in range(4)
        }
    )


def describe_call(task_id, journal):
    result = app.AsyncResult(task_id)
    # With a tilde, Celery's main process and its child act at the same time.
    order = sorted if task_id.startswith("~") else list
    told = [
        tidy(line).replace("SystemExit", "WorkerLostError") for line in journal[task_id]
    ]
    # Either member of a chord may send its body, and SIGKILL may come before a child has handled SIGTERM.
    told = [
        line
        for line in told
        if line not in ("after_task_publish shop.total", "task_postrun None")
    ]
    # Celery shows only the name of a wrapper for the errors that it makes itself.
    own_errors = "ExceptionWithTraceback|WorkerLostError|TimeLimitExceeded|reject "
    seen = [re.sub(rf"=({own_errors}).*", "", each) for each in events[task_id]]
    # Without a fork, it shows the wrapper of a retry around its cause.
    seen = [re.sub(r"Retry\(Retry\(\.+\), (.*), .*\)", r"\1", each) for each in seen]
    # Celery's gevent pool announces a success for a call that it has terminated.
    if POOL == "gevent" and "terminate" in task_id:
        seen = [each for each in seen if each != "task-succeeded result=None"]
    lines = {
        "signals": order(told),
        "events": sorted(seen) if "retry" in task_id else order(seen),
    }
    return {"state": result.state, "result": tidy(repr(result.result)), **lines}


if HAS_DJANGO:
    import django
    from django.core.management import call_command

    django.setup()
    call_command("migrate", verbosity=0)
is_listening = threading.Event()
listener = threading.Thread(target=capture_events, args=(is_listening,), daemon=True)
listener.start()
while not is_listening.wait(0.1):
    assert listener.is_alive()
worker = start_worker()
try:
    wait_for_line("worker", "worker_ready")
    report = {}
    if SETUP.get("plays") == "recycling":
        report["processes"] = {
            "by calls": count_processes(0),
            "by memory": count_processes(300),
        }
    elif SETUP.get("plays") == "worker kills":
        play_worker_kills()
    else:
        play_plain_calls()
        play_crowd()
        play_interruptions()
        play_cancels()
        if POOL == "prefork":
            play_kills()
    inspect = wait_for_idle_worker()
    (FOLDER / "alive").unlink(missing_ok=True)
    wait_until((FOLDER / "alive").exists, "the timer of a bootstep")
    beats = FOLDER / "heartbeats"
    wait_until(lambda: beats.read_text().count("shop@test") > 1, "heartbeats")
    report["registered"] = inspect.registered()
    queues = inspect.active_queues()["shop@test"]
    report["queues"] = sorted(
        (each["exchange"]["type"], each["routing_key"].removeprefix(PREFIX))
        for each in queues
    )
    report["conf"] = inspect.conf()["shop@test"]["accept_content"]
finally:
    worker.terminate()
    exit_code = worker.wait(ANSWER_S)
listener.join(ANSWER_S)
journal = read_journal()
report["worker"] = [*journal.pop("worker"), (FOLDER / "farewell").exists(), exit_code]
if SETUP.get("plays") == "worker kills":
    # Our worker outlives its Python, and Celery's loses the events that it has buffered.
    events.clear()
report["children"] = sorted(
    {
        ", ".join(journal.pop(key))
        for key in list(journal)
        if str(key).startswith("child-")
    }
)
if POOL == "threads" and celery.VERSION < (5, 7):
    # Celery's threads then share a buffer of events without a lock, and lose some.
    events.clear()
ids = sorted(each for each in {*journal, *events, *expected} if each and tidy(each))
print(
    json.dumps(
        {**report, "calls": {each: describe_call(each, journal) for each in ids}}
    )
)
