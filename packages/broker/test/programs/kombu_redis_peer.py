"""Real kombu on Redis. Answers each line of JSON on standard input with another."""

import json
import sys
from typing import Any

from kombu import Connection, Consumer, Exchange, Producer, Queue

url, options = sys.argv[1], json.loads(sys.argv[2])
connection = Connection(url, transport_options={"unacked_restore_throttle": 1, **options})
channel = connection.channel()
received: list[Any] = []


def listen(queue: str, exchange: str = "", type: str = "direct", routing_key: str = "") -> None:
    source = Queue(queue, Exchange(exchange, type), routing_key)
    Consumer(channel, [source], on_message=received.append).consume()
    # kombu subscribes at its first read.
    try:
        connection.drain_events(timeout=0.01)
    except TimeoutError:
        pass


def publish(body: str, routing_key: str, exchange: str = "", type: str = "direct", **more: Any) -> None:
    target = Exchange(exchange, type)
    Producer(channel).publish(body, exchange=target, routing_key=routing_key, declare=[target], **more)


def take(count: int, ack: bool = True) -> list[dict[str, Any]]:
    while len(received) < count:
        connection.drain_events(timeout=30)
    return [describe(received.pop(0), ack) for _ in range(count)]


def get(queue: str) -> dict[str, Any]:
    """Takes one message and never acknowledges it."""
    return describe(channel.basic_get(queue), ack=False)


def describe(message: Any, ack: bool) -> dict[str, Any]:
    if ack:
        message.ack()
    return {
        "body": message.body.decode(),
        "content_type": message.content_type,
        "headers": message.headers,
        "properties": message.properties,
    }


def sweep() -> None:
    channel.qos.restore_visible(num=None, interval=1)


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps(globals()[request.pop("do")](**request)), flush=True)
