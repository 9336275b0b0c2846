"""Describes the application to Node.js. `manifest.ts` has the schema."""

import contextlib
import json
import math
from collections.abc import Iterator
from inspect import Parameter
from typing import Any

from kombu.serialization import prepare_accept_content
from kombu.transport.base import to_rabbitmq_queue_arguments

from ..runtime.signatures import read_signature
from . import Frame, Problems
from .application import list_own_commands, list_warnings
from .beat import Beat
from .brokers import find_backend_store, find_broker_url
from .coroutines import is_async, read_concurrency
from .delivery import describe_delivery
from .pools import name_pool

_QUEUE_LIMITS = ("expires", "message_ttl", "max_length", "max_length_bytes", "max_priority")


def describe_worker(worker: Any, beat: Beat | None, problems: Problems) -> Frame:
    app, conf = worker.app, worker.app.conf
    broker_url = "amqp://localhost"  # It stands in for a refused one.
    with problems.collect():
        broker_url = find_broker_url(conf)
    is_amqp = broker_url.startswith("amqp")
    consumed = _find_consumed(app)
    problems.extend(problem for queue in consumed.values() for problem in _check_queue(queue, is_amqp))
    queues = [queue for queue in {**app.amqp.queues, **consumed}.values() if not any(_check_queue(queue, is_amqp))]
    backend = find_backend_store(app) if is_amqp and not conf.get("celeriac_limit_store") else None
    return {
        "hostname": worker.hostname,
        "broker_url": broker_url,
        "limit_store": conf.get("celeriac_limit_store") or backend,
        "key_prefix": conf.result_backend_transport_options.get("global_keyprefix") if backend else None,
        "control_exchange": conf.control_exchange,
        "event_exchange": conf.event_exchange,
        "delay_queue_type": conf.get("broker_native_delayed_delivery_queue_type", "quorum"),
        "default_queue": conf.task_default_queue,
        "queues": [_describe_queue(queue, is_amqp) for queue in queues],
        "consumed": list(consumed),
        # This comes later, because routing adds missing queues to the application's.
        "limited_queues": _list_limited_queues(app),
        "accept": sorted(prepare_accept_content(conf.accept_content)),  # type: ignore[no-untyped-call]
        "pool": name_pool(worker.pool_cls),
        "concurrency": worker.pool.limit,
        "async_concurrency": read_concurrency(app, problems),
        "prefetch_multiplier": 1 if conf.get("worker_disable_prefetch") else worker.prefetch_multiplier,
        "delivery": describe_delivery(worker),
        "time_limit": worker.time_limit or None,
        "soft_time_limit": worker.soft_time_limit or None,
        "max_tasks": worker.max_tasks_per_child or None,
        "max_kib": worker.max_memory_per_child or None,
        "start_timeout": conf.worker_proc_alive_timeout,
        "wait_for_newer_worker": conf.get("celeriac_wait_for_newer_worker"),
        "sends_events": bool(worker.task_events),
        "history": _describe_history(worker.celeriac_policies.undeclared),
        "tasks": [_describe_task(task, worker) for task in app.tasks.values()],
        "beat": beat.describe() if beat else None,
        "timezone": str(app.timezone),
        "problems": problems,
        "warnings": [*list_warnings(app), *(beat.list_warnings() if beat else ())],
        # These answers need the application's own objects.
        "commands": ["conf", "dump_conf", "report", *list_own_commands()],
    }


def _find_consumed(app: Any) -> dict[str, Any]:
    """Before Celery 5.7, a key is the name that `-Q` has given, which may be an alias."""
    return {queue.name: queue for queue in app.amqp.queues.consume_from.values()}


def _describe_task(task: Any, worker: Any) -> Frame:
    policy = worker.celeriac_policies.find(task.name)
    option = getattr(task, "celeriac", None) or {}
    return {
        "name": task.name,
        "parameters": policy.parameter_names,
        **_describe_arguments(task),
        "celeriac": json.loads(json.dumps(option, default=_describe_other), parse_constant=str),
        "defaults": dict(_list_defaults(task)) if option else {},
        "is_async": is_async(task),
        "options": {
            "acksLate": bool(task.acks_late),
            "rejectOnWorkerLost": bool(task.reject_on_worker_lost),
            "timeLimit": task.time_limit or None,
            "softTimeLimit": task.soft_time_limit or None,
            "rateLimit": None if worker.disable_rate_limits else task.rate_limit or None,
            "sendsEvents": bool(task.send_events),
            "sensitive": policy.is_sensitive,
            "history": policy.is_recorded and _describe_history(policy),
        },
    }


def _describe_other(value: Any) -> object:
    """A key may be a function. Node.js names any other value that is no JSON."""
    if not callable(value):
        return repr(value)
    required = (each for each in read_signature(value).parameters.values() if each.default is each.empty)
    return {"function": [each.name for each in required if each.kind != each.VAR_KEYWORD]}


def _describe_arguments(task: Any) -> Frame:
    """Celery's callers check arguments against `__header__`, unless the task has `typing=False`."""
    header = getattr(task, "__header__", None)
    if header is None or not task.typing:
        return {"keywords": None, "most_args": None}
    parameters = read_signature(header).parameters.values()
    kinds = [each.kind for each in parameters]
    positional = kinds.count(Parameter.POSITIONAL_ONLY) + kinds.count(Parameter.POSITIONAL_OR_KEYWORD)
    return {
        "keywords": None if Parameter.VAR_KEYWORD in kinds else [each.name for each in parameters],
        "most_args": None if Parameter.VAR_POSITIONAL in kinds else positional,
    }


def _list_defaults(task: Any) -> Iterator[tuple[str, object]]:
    for name, each in read_signature(task.run).parameters.items():
        if each.kind not in (each.VAR_POSITIONAL, each.VAR_KEYWORD):
            value = None if each.default is each.empty else each.default
            yield name, value if value is None or isinstance(value, (str, int)) else str(value)


def _list_limited_queues(app: Any) -> list[str]:
    """Lists the routes of limited tasks, and the consumed queues without a route, which callers name themselves."""
    options = {name: getattr(task, "celeriac", None) for name, task in app.tasks.items()}
    limited = {name for name, each in options.items() if isinstance(each, dict) and set(each) - {"tags"}}
    if not limited:
        return []
    routes = {}
    for name, task in app.tasks.items():
        # The application's router may need the arguments of a call.
        with contextlib.suppress(Exception):
            given = {"queue": task.queue} if getattr(task, "queue", None) else {}
            routes[name] = app.amqp.router.route(given, name, (), {}, task)["queue"].name
    free = set(routes.values()) - {routes.get(name) for name in limited} if limited <= set(routes) else set()
    return sorted({*_find_consumed(app), *routes.values()} - free)


def _describe_history(policy: Any) -> Frame:
    return {"sample": "all" if policy.per_second == math.inf else policy.per_second, "redact": sorted(policy.redact)}


def _list_bindings(queue: Any) -> list[tuple[Any, str]]:
    pairs = [(queue.exchange, queue.routing_key), *((each.exchange, each.routing_key) for each in queue.bindings)]
    return [(exchange, key or "") for exchange, key in pairs if exchange is not None and exchange.name]


def _check_queue(queue: Any, is_amqp: bool) -> Iterator[str]:
    for option in ("exclusive", "no_ack", "consumer_arguments", "binding_arguments"):
        if getattr(queue, option):
            yield f"the option {option} of the queue {queue.name} is not supported"
    if is_amqp and not queue.durable:
        yield f"the queue {queue.name} is not durable, which is not supported"
    for exchange, _ in _list_bindings(queue):
        if exchange.type not in ("direct", "topic", "fanout") or exchange.arguments or exchange.auto_delete:
            yield f"the exchange {exchange.name} must be direct, topic or fanout, without arguments or auto_delete"


def _describe_queue(queue: Any, is_amqp: bool) -> Frame:
    """kombu ignores a queue's arguments on Redis."""
    limits = {name: getattr(queue, name) for name in _QUEUE_LIMITS}
    return {
        "name": queue.name,
        "arguments": to_rabbitmq_queue_arguments(queue.queue_arguments or {}, **limits) if is_amqp else {},
        "auto_delete": is_amqp and bool(queue.auto_delete),
        "bindings": [
            {"exchange": exchange.name, "type": exchange.type, "durable": bool(exchange.durable), "key": key}
            for exchange, key in _list_bindings(queue)
        ],
    }
