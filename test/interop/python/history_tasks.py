"""An application with the history plugin. As a program, it sends the calls of its argument and prints their ids."""

import json
import os
import sys
import time
from pathlib import Path

from celery import Celery, chord
from celery.exceptions import Reject

import celeriac.history

PREFIX = os.environ["CELERIAC_TEST_PREFIX"]
app = Celery(
    broker=os.environ.get("CELERIAC_TEST_PYTHON_BROKER_URL")
    or os.environ["TEST_AMQP_URL"],
    broker_transport_options=json.loads(
        os.environ.get("CELERIAC_TEST_TRANSPORT", "{}")
    ),
    task_default_queue=f"{PREFIX}celery",
    event_exchange=f"{PREFIX}celeryev",
    worker_enable_remote_control=False,
    backend=os.environ.get("CELERIAC_TEST_PYTHON_BACKEND"),
)
celeriac.history.install(app, prefix=PREFIX, redact=["card"])


@app.task(name="login")
def login(user, password):
    return {"user": user, "note": f"checked {password}"}


@app.task(name="fail", acks_late=True)
def fail(text):
    raise ValueError(text)


@app.task(name="charge")
def charge(card):
    raise ValueError(f"{card} was declined")


@app.task(name="private", sensitive=True)
def private(text):
    raise ValueError(text)


@app.task(name="unlisted", history=False)
def unlisted():
    raise ValueError("unlisted")


@app.task(name="frequent", history={"sample": 0})
def frequent():
    pass


@app.task(name="flaky", bind=True)
def flaky(self):
    if self.request.retries == 0:
        raise self.retry(exc=KeyError("once"), countdown=0)


@app.task(name="replaced", bind=True)
def replaced(self):
    raise self.replace(frequent.s())


@app.task(name="rejected", acks_late=True)
def rejected():
    raise Reject("no", requeue=False)


@app.task(name="gated", history={"sample": 0})
def gated(path):
    while not Path(path).exists():
        time.sleep(0.05)


@app.task(name="endless", time_limit=1)
def endless():
    time.sleep(600)


@app.task(name="crash")
def crash():
    os._exit(1)


def send(name, args=(), options=None):
    if name == "chord":
        members = [login.s("ada", "x"), private.s(*args)]
        return chord([each.set(**options) for each in members], charge.s())().id
    if name != "malformed":
        return app.send_task(name, args, **(options or {})).id
    with app.producer_or_acquire() as producer:
        headers = {"task": "fail", "id": "malformed"}
        queue = app.conf.task_default_queue
        producer.publish(
            b"{", queue, exchange="", headers=headers, content_type="application/json"
        )
    return "malformed"


if __name__ == "__main__":
    print(
        json.dumps({key: send(*call) for key, call in json.loads(sys.argv[1]).items()})
    )
