"""Reads the settings that say how a worker gets calls, keeps them and stops. `manifest.ts` has the schema."""

import sys
from typing import Any

from celery import states
from celery.backends.base import DisabledBackend
from celery.utils.imports import reload_from_cwd

from . import Frame

_DEFAULT_RETRIES = 100
# Node.js sends its heartbeats at least this often, or its running calls would be taken for lost.
_LONGEST_HEARTBEAT_S = 30


def describe_delivery(worker: Any) -> Frame:
    conf, options = worker.app.conf, worker.options
    retries = conf.broker_connection_max_retries
    on_startup = conf.broker_connection_retry_on_startup
    retries_start = conf.broker_connection_retry if on_startup is None else on_startup
    # A worker that has started outwaits an outage, unless the application asks for something else.
    reconnect_wait = None if retries == _DEFAULT_RETRIES else _sum_pauses(retries)
    interval = _LONGEST_HEARTBEAT_S if options.get("without_heartbeat") else options.get("heartbeat_interval")
    return {
        "broker_heartbeat": float(conf.broker_heartbeat or 0),
        "start_wait": _sum_pauses(retries) if retries_start else 0,
        "reconnect_wait": reconnect_wait if conf.broker_connection_retry else 0,
        "prefetches": not conf.get("worker_disable_prefetch"),
        "cancels_on_connection_loss": bool(conf.worker_cancel_long_running_tasks_on_connection_loss),
        "soft_shutdown": float(conf.get("worker_soft_shutdown_timeout") or 0),
        "soft_shutdown_on_idle": bool(conf.get("worker_enable_soft_shutdown_on_idle")),
        "restarts_pool": bool(conf.worker_pool_restarts),
        "mingles": not options.get("without_mingle"),
        "heartbeat_interval": min(interval, _LONGEST_HEARTBEAT_S) if interval else None,
    }


def _sum_pauses(retries: int | None) -> int | None:
    """kombu pauses for 2, 4, 6 and up to 30 seconds between tries. Applications mean no limit by None or 0."""
    if not retries:
        return None
    growing = min(int(retries), 15)
    return growing * (growing + 1) + 30 * (int(retries) - growing)


def has_ended(app: Any, frame: Frame) -> bool:
    """A killed worker may have stored the end of its call first."""
    return not isinstance(app.backend, DisabledBackend) and app.backend.get_state(frame["id"]) in states.READY_STATES


def import_modules(app: Any, frame: Frame) -> None:
    """Does the part of `pool_restart` that comes before the new children."""
    modules = frame.get("modules")
    for module in set(app.loader.task_modules if modules is None else modules):
        if module not in sys.modules:
            app.loader.import_from_cwd(module)
        elif frame.get("reload"):
            reload_from_cwd(sys.modules[module])
