"""Sends the compared calls of `awaits.py` to a running worker, and prints what became of each as JSON."""

import collections
import json
import os
import sys
import time

from awaits import IS_ASYNC, block, misbehave, total, visit
from celery import chord
from shop import FOLDER, app

COUNT = int(sys.argv[1])
HOWS = ("retry", "exhaust", "fail", "replace", "progress", "ignore")


def wait_until(is_done, what):
    deadline = time.monotonic() + 120
    while not is_done():
        assert time.monotonic() < deadline, f"gave up on {what()}"
        time.sleep(0.1)


def read_lines(name):
    path = FOLDER / name
    return path.read_text().split("\n")[:-1] if path.exists() else []


def read_journal():
    journal = collections.defaultdict(list)
    lines = map(json.loads, read_lines("journal"))
    for task_id, _, what in sorted(lines, key=lambda line: line[1]):
        journal[task_id].append(what)
    return journal


def wait_for_ends(attempts):
    def list_open():
        journal = read_journal()
        return [
            task_id
            for task_id, count in attempts.items()
            if sum(line.startswith("owner") for line in journal[task_id]) < count
        ]

    wait_until(lambda: not list_open(), list_open)


if "DJANGO_SETTINGS_MODULE" in os.environ:
    import django

    django.setup()

visits = [f"visit-{number}" for number in range(COUNT)]
for name in visits:
    visit.apply_async([name], task_id=name)
if IS_ASYNC:
    wait_until(
        lambda: len(read_lines("at-open")) == COUNT,
        lambda: f"all calls at once; {len(read_lines('at-open'))} have begun",
    )

# These run while all the visits are in progress.
(FOLDER / "free").touch()
block.apply_async(["free"], task_id="ordinary")
for how in HOWS:
    misbehave.apply_async([how], task_id=how)
(total.s(1).set(task_id="first") | total.s(2).set(task_id="second")).delay()
members = [total.s(number).set(task_id=f"member-{number}") for number in (3, 4)]
chord(members)(total.s().set(task_id="body"))
others = ("ordinary", *HOWS, "first", "second", "member-3", "member-4", "body")
attempts = {**dict.fromkeys(others, 1), "retry": 2, "replace": 2, "exhaust": 3}
wait_for_ends(attempts)

(FOLDER / "open").touch()
sent = [f"{name}-sent" for name in visits if name.endswith("0")]
wait_for_ends(dict.fromkeys(visits + sent, 1))

journal = read_journal()
report = {}
for task_id in (*visits, *sent, *others):
    result = app.AsyncResult(task_id)
    # These come from the main process of Celery's worker, or from whichever member of a chord ends last.
    lines = [
        line
        for line in journal[task_id]
        if not line.startswith(("Request.", "task_received"))
        # A coroutine keeps no connection of Django while it waits.
        and line != "connection_created"
        and not (task_id.startswith("member") and line.startswith("after_task_publish"))
    ]
    # A replacement has the id and the attempt of the call that is still ending.
    lines = sorted(lines) if task_id == "replace" else lines
    report[task_id] = [result.state, repr(result.result), lines]
print(json.dumps(report))
