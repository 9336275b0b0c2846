"""The application for Celery's worker and for ours. As a program, it is the caller."""

import asyncio
import os
import statistics
import sys
import time

import work
from celery import Celery, chain
from work import BROKER, QUEUE, SECONDS, TURN

CHAIN_LENGTH = 5

app = Celery("on_celery", broker=BROKER, backend=os.environ["TEST_REDIS_URL"])
app.conf.update(
    result_expires=60,
    worker_proc_alive_timeout=60,
    task_default_queue=QUEUE,
    result_backend_thread_safe=TURN["shares_backend"],
    # Our worker always has what a task sends confirmed.
    broker_transport_options={"confirm_publish": TURN["is_chain"]},
)

if TURN["is_async"]:

    @app.task(name="work", ignore_result=True, acks_late=True)
    async def task(mark=None):
        await asyncio.sleep(SECONDS)
        if mark:
            work.write_mark(mark)
else:
    options = {"ignore_result": not TURN["stores"], "acks_late": TURN["acks_late"]}
    task = app.task(name="work", **options)(work.work)


@app.task(name="answer")
def answer():
    return 1


def fill():
    if TURN["is_chain"]:
        steps = [["first"], *[[]] * (TURN["calls"] - 2), ["last"]]
        for at in range(0, len(steps), CHAIN_LENGTH):
            chain(task.si(*args) for args in steps[at : at + CHAIN_LENGTH]).delay()
        return
    with app.producer_or_acquire() as producer:
        for args in work.list_calls():
            task.apply_async(args, producer=producer)


def time_trips(count):
    trips = []
    for _ in range(count):
        started = time.perf_counter()
        answer.delay().get(60)
        trips.append(time.perf_counter() - started)
    print(statistics.median(trips) * 1_000)


def delay(count):
    with app.producer_or_acquire() as producer:
        for _ in range(count):
            task.apply_async(producer=producer, countdown=3_600)
    answer.delay().get(1_200)


if __name__ == "__main__":
    action, *numbers = sys.argv[1:]
    {"fill": fill, "trips": time_trips, "delay": delay}[action](*map(int, numbers))
