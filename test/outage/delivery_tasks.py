"""The Python tasks of once-only.slow.ts."""

import json
import os
import signal
import time

from celery import Celery
from kombu import Queue

options = json.loads(os.environ["APP_OPTIONS"])
name = options["defaultQueue"]
is_quorum = options["queues"][0]["type"] == "quorum"
app = Celery("delivery", broker=options["broker"])
app.conf.update(
    task_acks_late=True,
    task_default_queue=name,
    task_queues=[Queue(name, queue_arguments={"x-queue-type": "quorum"} if is_quorum else None)],
)


def log(event, name):
    with open(os.environ["EFFECT_LOG"], "a") as file:
        file.write(json.dumps({"event": event, "name": name, "pid": os.getpid()}) + "\n")


@app.task(name="work")
def work(name, seconds):
    log("started", name)
    time.sleep(seconds)
    if name == "poison of all":
        with open(os.environ["EFFECT_LOG"] + ".pid") as file:
            os.kill(int(file.read()), signal.SIGKILL)
    if name.startswith("poison"):
        os.kill(os.getpid(), signal.SIGKILL)
    log("ended", name)
