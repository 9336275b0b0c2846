"""A stock Celery task, which knows nothing about the durable task that calls it."""

import json
import os

from celery import Celery

url = json.loads(os.environ["APP_OPTIONS"])["broker"]
app = Celery(broker=url, backend=url)


@app.task(name="python.child", bind=True)
def child(self, flow, name, value, salt):
    line = {"event": "child", "flow": flow, "name": name, "id": self.request.id, "pid": os.getpid()}
    with open(os.environ["EFFECT_LOG"], "a") as log:
        log.write(json.dumps(line) + "\n")
    if salt < 0:
        raise ValueError("the child fails")
    return (value * 31 + salt) % 1_000_003
