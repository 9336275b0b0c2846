"""The application for Taskiq, on its brokers that acknowledge a call. As a program, it is the caller."""

import asyncio

import work
from taskiq_aio_pika import AioPikaBroker, Exchange, Queue, QueueType
from taskiq_redis import RedisStreamBroker
from work import BROKER, QUEUE, SECONDS

if BROKER.startswith("redis"):
    broker = RedisStreamBroker(
        BROKER, queue_name=QUEUE, consumer_id="0", xread_count=500
    )
else:
    broker = AioPikaBroker(
        BROKER,
        qos=1_000,
        exchange=Exchange(name=QUEUE),
        task_queues=[Queue(name=QUEUE, type=QueueType.CLASSIC)],
    )


@broker.task(task_name="work")
async def task(mark=None):
    await asyncio.sleep(SECONDS)
    if mark:
        work.write_mark(mark)


async def fill():
    await broker.startup()
    for args in work.list_calls():
        await task.kiq(*args)
    await broker.shutdown()


if __name__ == "__main__":
    asyncio.run(fill())
