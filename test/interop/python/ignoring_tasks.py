"""A further task for `unreported-ends.slow.ts`."""

from celery.exceptions import Ignore
from client_tasks import app


@app.task(name="tasks.ignore")
def ignore():
    raise Ignore
