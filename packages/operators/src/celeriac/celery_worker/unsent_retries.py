"""Celery drops a call whose retry it cannot send. After an outage, such a call returns to its queue instead."""

import traceback

from celery import Task
from celery.exceptions import BackendError, Reject
from kombu.exceptions import OperationalError

from .endings import Ending


def keep_unsent_retry(ending: Ending) -> None:
    """Must precede the request's callback, which settles the message."""
    error = ending.error.exception
    if not isinstance(error, Reject) or not _is_from_retry(error):
        return
    if ending.keyed is not None:
        ending.keyed.retry_at = None
    error.requeue = _is_outage(error.reason)


def _is_from_retry(error: Reject) -> bool:
    """A task that rejects its call itself means it."""
    return any(frame.f_code is Task.retry.__code__ for frame, _ in traceback.walk_tb(error.__traceback__))


def _is_outage(error: object) -> bool:
    """A retry that cannot be serialized would fail again and again. Redis's own errors come from the result backend."""
    if not isinstance(error, BaseException):
        return False
    is_from_redis = type(error).__module__ == "redis.exceptions"
    return is_from_redis or isinstance(error, (OperationalError, OSError, BackendError)) or _is_outage(error.__cause__)
