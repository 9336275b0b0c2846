"""The application for Dramatiq, without the middleware that it does not need. As a program, it is the caller."""

import dramatiq
import work
from dramatiq.brokers.rabbitmq import RabbitmqBroker
from dramatiq.brokers.redis import RedisBroker
from work import BROKER, QUEUE

kind = RedisBroker if BROKER.startswith("redis") else RabbitmqBroker
dramatiq.set_broker(kind(url=BROKER, middleware=[]))
task = dramatiq.actor(work.work, queue_name=QUEUE)

if __name__ == "__main__":
    for args in work.list_calls():
        task.send(*args)
