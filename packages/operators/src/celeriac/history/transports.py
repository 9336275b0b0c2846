"""Publishes a batch to the history queue if the recorder has declared it. Nothing here declares a queue."""

from __future__ import annotations

import base64
import contextlib
import json
import uuid
from typing import Any

from celery import Celery

MESSAGE_TYPE = "celeriac.task-history"
TIMEOUT_S = 5

MISSING = "no Celeriac scheduler has declared the queue {}"
FULL = "the queue {} is full"

# kombu would create the list, and nothing would bound it. Celeriac's Redis adapter keeps its declarations in a hash
# (packages/broker/src/redis/lua-prelude.ts). ARGV: key prefix, queue, envelope.
PUSH_IF_DECLARED = """
local declared = redis.call('HGET', ARGV[1] .. '_celeriac.queues', ARGV[2])
if not declared then return 1 end
local spec, list = cjson.decode(declared), ARGV[1] .. ARGV[2]
local length = redis.call('LLEN', list)
if length >= (spec.maxLength or math.huge) then return 2 end
if length > 0 and spec.maxBytes then
  local bytes = tonumber(redis.pcall('MEMORY', 'USAGE', list)) or length * #ARGV[3]
  if bytes + #ARGV[3] > spec.maxBytes then return 2 end
end
redis.call('LPUSH', list, ARGV[3])
return 0
"""


class Transport:
    """A connection to the application's broker. It connects on first use, and only one thread may use it."""

    def __init__(self, app: Celery, queue: str) -> None:
        options = {"confirm_publish": True, "socket_timeout": TIMEOUT_S, "socket_connect_timeout": TIMEOUT_S}
        # Nothing would send heartbeats on an idle connection.
        self._connection = app.connection_for_write(heartbeat=0, transport_options=options)
        self._queue = queue
        self._producer: Any = None
        self._was_returned = False

    def publish(self, batch: bytes) -> str | None:
        """Returns why the broker refused the batch, or None if it stored it. Raises if the broker does not answer."""
        driver = self._connection.transport.driver_type
        if driver not in ("amqp", "redis"):
            return f"it needs RabbitMQ or Redis as the broker, not {driver}"
        if self._producer is None:
            # The default would retry for ever. One retry per further URL lets a failover list be tried.
            self._connection.ensure_connection(max_retries=max(1, len(self._connection.alt)), interval_start=0)
            self._producer = self._connection.Producer(
                auto_declare=False, on_return=self._note_return if driver == "amqp" else None
            )
        refusal = self._publish_amqp(batch) if driver == "amqp" else self._publish_redis(batch)
        return refusal and refusal.format(self._queue)

    def abandon(self) -> None:
        """Drops the socket without the closing handshake, which a silent broker would never answer."""
        with contextlib.suppress(Exception):
            self._connection.collect(socket_timeout=1)

    def _note_return(self, *_: object) -> None:
        self._was_returned = True

    def _publish_amqp(self, batch: bytes) -> str | None:
        from amqp.exceptions import MessageNacked

        self._was_returned = False
        try:
            self._producer.publish(
                batch,
                exchange="",
                routing_key=self._queue,
                mandatory=True,
                content_type="application/json",
                content_encoding="utf-8",
                delivery_mode=2,
                type=MESSAGE_TYPE,
                timeout=TIMEOUT_S,
            )
        except MessageNacked:
            return FULL
        return MISSING if self._was_returned else None

    def _publish_redis(self, batch: bytes) -> str | None:
        envelope = {
            "body": base64.b64encode(batch).decode(),
            "content-encoding": "utf-8",
            "content-type": "application/json",
            "headers": {},
            "properties": {
                "type": MESSAGE_TYPE,
                "delivery_mode": 2,
                "delivery_info": {"exchange": "", "routing_key": self._queue},
                "body_encoding": "base64",
                "delivery_tag": str(uuid.uuid4()),
            },
        }
        channel = self._producer.channel
        # The script builds its keys, because versions of kombu differ in which keys of a script they prefix.
        arguments = (channel.global_keyprefix, self._queue, json.dumps(envelope))
        outcome: int = channel.client.eval(PUSH_IF_DECLARED, 0, *arguments)
        return (None, MISSING, FULL)[outcome]
