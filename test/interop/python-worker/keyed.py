"""Unique, debounced and ordered tasks, and keys that are functions. `python keyed.py SCENE` calls them without a plugin."""

import asyncio
import json
import logging
import os
import sys
import time
from decimal import Decimal

from celery import chain, chord
from celery.result import AsyncResult
from celery.utils.log import get_task_logger
from shop import FOLDER, SETUP, app

UNIQUE = {"unique": {"key": "name", "for": 0}}


class Refused(Exception):
    pass


def write(name, *fields):
    with open(FOLDER / name, "a") as file:
        file.write(json.dumps(fields) + "\n")


def read(name):
    path = FOLDER / name
    return (
        [json.loads(line) for line in path.read_text().splitlines()]
        if path.exists()
        else []
    )


def wait_for(condition):
    while not condition():
        time.sleep(0.02)


def wait_for_file(name):
    wait_for((FOLDER / name).exists)


@app.task(
    name="build",
    bind=True,
    celeriac=UNIQUE,
    autoretry_for=[KeyError],
    default_retry_delay=0.2,
)
def build(self, name, how="return"):
    write(name, self.request.id, self.request.retries)
    wait_for_file(f"{name}.go")
    if how == "retry" and self.request.retries == 0:
        raise self.retry(args=["other name", how], countdown=0, headers={"own": 1})
    if how == "retry" and self.request.retries == 1:
        raise KeyError
    if how == "fail":
        raise Refused(name, 7)
    if how == "exit":
        os._exit(1)
    if how == "replace":
        raise self.replace(chain(echo.s(name), build.s()))
    return (
        "x" * 2_000_000 + os.urandom(500_000).hex()
        if how == "large"
        else [Decimal("1.50"), self.request.id]
    )


@app.task(name="fetch", bind=True, celeriac={"unique": {"for": 3600}})
async def fetch(self, url):
    await asyncio.sleep(0.05)
    if self.request.retries == 0:
        raise self.retry(countdown=0)
    return self.request.id


@app.task(name="total", celeriac={"unique": {"for": 3600}})
def total(first, *rest, scale=1):
    write("totals", first, rest, scale)
    return (first + sum(rest)) * scale


@app.task(
    name="index", celeriac={"debounce": {"key": "product", "wait": 1, "max_wait": 3600}}
)
def index(product, version):
    write("indexed", product, version)
    return version


@app.task(name="later", celeriac={"debounce": {"wait": 3600}})
def later():
    return "later"


@app.task(name="postpone", bind=True, celeriac={"unique": {"for": 0}})
def postpone(self):
    write("postponed", self.request.retries)
    raise self.retry(countdown=3600)


def find_project(job):
    """The file stands for a row, which may not be committed yet."""
    write("lookups", job)
    if job.startswith("slow"):
        wait_for_file("slow.go")
    return (FOLDER / f"{job}.row").read_text()


IN_ORDER = {
    "max": 1,
    "ordered": not SETUP["broker"].startswith("amqp"),
    "name": "project",
}


@app.task(
    name="apply",
    bind=True,
    acks_late=True,
    celeriac={"concurrency": {"key": find_project, **IN_ORDER}},
)
def apply(self, job, number):
    write("applied", number)
    if number == 1 and self.request.retries == 0:
        raise self.retry(countdown=0.3)


@app.task(
    name="close",
    acks_late=True,
    celeriac={"concurrency": {"key": "project", **IN_ORDER}},
)
def close(project, number):
    write("applied", number)


@app.task(name="train", celeriac={"unique": {"key": find_project, "for": 3600}})
def train(job):
    return job


def find_owner(row):
    from django_celery_results.models import TaskResult

    write("lookups", row)
    return TaskResult.objects.get(task_id=row).task_name


@app.task(name="bill", celeriac={"unique": {"key": find_owner, "for": 3600}})
def bill(row):
    return row


@app.task(name="misfit", celeriac={"rate": {"key": lambda: object(), "limit": 100}})
def misfit():
    pass


@app.task(name="talk", bind=True, history={"redact": ["card"]})
def talk(self, name, card, how="return"):
    get_task_logger(__name__).warning("%s pays with %s", name, card)
    self.update_state(
        state="PROGRESS", meta={"current": 40, "total": 100, "card": "5500"}
    )
    write("talking", name)
    wait_for_file("talk.go")
    logging.getLogger("library").error("%s has found {'card': 5500}", name)
    if how == "exit":
        os._exit(1)
    for number in range(5_000 if how == "flood" else 0):
        print(number)


@app.task(name="talk_async")
async def talk_async(name):
    await asyncio.sleep(0.01)
    logging.getLogger("library").warning(name)


@app.task(name="whisper", sensitive=True)
def whisper(name):
    logging.getLogger("library").warning(name)


@app.task(name="echo")
def echo(value):
    return value


@app.task(name="note_failure")
def note_failure(request, error, _traceback):
    write("errbacks", request.id, repr(error))


def outcome(result):
    value = result.get(timeout=100, propagate=False)
    return repr(value)[:80]


def send_duplicates(name, how, **options):
    """The first call runs until the worker has the others. One is in a chain, and one in a chord."""
    first = build.apply_async([name, how], task_id=name, **options)
    wait_for(lambda: read(name))
    plain = build.apply_async(
        kwargs={"name": name}, task_id=f"{name}2", link_error=note_failure.s()
    )
    chained = chain(build.s(name), echo.s()).delay()
    joined = chord([build.s(name), echo.s(0)], echo.s()).delay()
    write("sent", name)
    return [first, plain, chained, joined]


def duplicates(*hows):
    for how in hows:
        options = (
            {"time_limit": 3}
            if how == "hang"
            else {"serializer": "pickle"}
            if how == "pickle"
            else {}
        )
        results = send_duplicates(how, how, **options)
        write("outcomes", how, [outcome(each) for each in results], len(read(how)))


def one_by_one():
    (FOLDER / "again.go").touch()
    ids = [build.delay("again").get(timeout=100)[1] for _ in range(20)]
    calls = [
        total.delay(1),
        total.delay(first=1, scale=1),
        total.delay(1, 2),
        total.delay(1, 3),
    ]
    write(
        "seen",
        len(set(ids)),
        [each.get(timeout=100) for each in calls],
        len(read("totals")),
    )


def awaited():
    calls = [fetch.delay("a") for _ in range(5)]
    write("seen", {each.get(timeout=100) for each in calls} == {calls[0].id})


def bursts():
    calls = [index.delay(product, version) for version in range(3) for product in "ab"]
    write("seen", [each.get(timeout=100) for each in calls], sorted(read("indexed")))


def in_order():
    (FOLDER / "b.row").write_text("p")
    calls = [
        apply.delay("a", 0),
        apply.delay("b", 1),
        close.delay("p", 2),
        apply.delay("b", 3),
    ]
    wait_for(lambda: read("lookups").count(["a"]) > 1)
    (FOLDER / "a.tmp").write_text("p")
    (FOLDER / "a.tmp").rename(FOLDER / "a.row")
    for each in calls:
        each.get(timeout=100)
    write("seen", [number for (number,) in read("applied")])


def slow_keys():
    jobs = [f"slow{number}" for number in range(20)]
    for job in jobs:
        (FOLDER / f"{job}.row").write_text("one project")
    calls = [train.delay(job) for job in jobs]
    passed = echo.delay("passed").get(timeout=100)
    (FOLDER / "slow.go").touch()
    write(
        "seen",
        passed,
        sorted({each.get(timeout=100) for each in calls}),
        outcome(misfit.delay()),
    )


def migrate():
    import django
    from django.core.management import call_command

    django.setup()
    call_command("migrate", verbosity=0)


def uncommitted_row():
    """The second row has the same owner, and its call is sent inside the transaction that creates it."""
    from django.db import transaction
    from django_celery_results.models import TaskResult

    TaskResult.objects.create(task_id="first", task_name="acme")
    first = bill.delay("first").get(timeout=100)
    with transaction.atomic():
        TaskResult.objects.create(task_id="second", task_name="acme")
        second = bill.delay("second")
        wait_for(lambda: read("lookups").count(["second"]) > 1)
    write("seen", first, second.get(timeout=100))


def missing_row():
    result = train.apply_async(["gone"], task_id="gone", link_error=note_failure.s())
    write(
        "seen",
        type(result.get(timeout=200, propagate=False)).__name__,
        AsyncResult("gone", app=app).state,
    )


if __name__ == "__main__":
    import keyed

    app.loader.import_default_modules()
    getattr(keyed, sys.argv[1])(*sys.argv[2:])
