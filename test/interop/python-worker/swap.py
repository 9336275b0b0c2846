"""The shop, with a task that reports what the command line has done to its process."""

import os
from datetime import date
from uuid import UUID

from celery import bootsteps, signals
from shop import FOLDER, app


@app.task(
    name="surroundings",
    bind=True,
    celeriac={"tags": ["tenant"], "concurrency": {"max": 1}},
)
def surroundings(self, *, tenant):
    raise LookupError(
        f"{oct(os.umask(0))} {os.getcwd()} {self.request.properties['user']!r} {self.request.day!r}"
    )


@signals.worker_init.connect
def clean_up(**_):
    (FOLDER / "cleaned").touch()


class Liveness(bootsteps.StartStopStep):
    def __init__(self, parent, **options):
        clean_up()


app.steps["worker"].add(Liveness)

if __name__ == "__main__":
    # Redis carries an option that Celery does not know as a property of the message.
    surroundings.apply_async(
        kwargs={"tenant": "acme"},
        task_id="reported",
        countdown=1,
        user=UUID(int=1),
        headers={"day": date(2027, 1, 2)},
    )
