"""The record format. packages/contracts/src/messages/task-history.ts defines it."""

from __future__ import annotations

import base64
import json
import logging
import time
from collections.abc import Callable, Mapping
from datetime import datetime
from functools import wraps
from typing import Any, ParamSpec

from ..shared_tables import HISTORY_LIMITS

Record = dict[str, Any]
P = ParamSpec("P")

NAME_LIMIT = HISTORY_LIMITS["name"]
VALUE_LIMIT = HISTORY_LIMITS["value"]
TRACEBACK_LIMIT = HISTORY_LIMITS["traceback"]
BODY_LIMIT = HISTORY_LIMITS["messageBody"]
BATCH_LIMIT = HISTORY_LIMITS["batch"]
LAST_INSTANT = 253_402_300_799_999

logger = logging.getLogger("celeriac.history")


def never_raises(function: Callable[P, None]) -> Callable[P, None]:
    """A fault in the history must not reach a task or its caller. Only the first fault of each function is logged."""
    has_failed = False

    @wraps(function)
    def guarded(*args: P.args, **kwargs: P.kwargs) -> None:
        nonlocal has_failed
        try:
            function(*args, **kwargs)
        except Exception:
            if not has_failed:
                has_failed = True
                logger.exception("a task could not be recorded in the history")

    return guarded


def now_ms() -> int:
    return round(time.time() * 1_000)


def cut(text: str, limit: int) -> str:
    return text if len(text) <= limit else f"{text[: limit - 3]}..."


def cut_middle(text: str) -> str:
    """Keeps both ends of a traceback, because Python names the error last."""
    half = TRACEBACK_LIMIT // 2 - 8
    return text if len(text) <= TRACEBACK_LIMIT else f"{text[:half]}\n...\n{text[-half:]}"


def to_name(value: object) -> str | None:
    return cut(value, NAME_LIMIT) if isinstance(value, str) and value else None


def _to_count(value: object) -> int:
    return value if isinstance(value, int) and 0 <= value < 2**31 else 0


def _to_instant(value: object) -> int | None:
    try:
        at = round((value if isinstance(value, datetime) else datetime.fromisoformat(str(value))).timestamp() * 1_000)
    except (ValueError, OverflowError, OSError):
        return None
    return at if 0 <= at <= LAST_INSTANT else None


def start_record(headers: Mapping[str, Any], state: str) -> Record:
    """Returns the fields that identify an attempt and its relatives."""
    return {
        "id": to_name(headers.get("id")),
        "retries": _to_count(headers.get("retries")),
        "nesting": _to_count(headers.get("replaced_task_nesting")),
        "name": to_name(headers.get("task")) or "",
        "state": state,
        "at": now_ms(),
        "eta": _to_instant(headers.get("eta")),
        "expires": _to_instant(headers.get("expires")),
        "root_id": to_name(headers.get("root_id")),
        "parent_id": to_name(headers.get("parent_id")),
        "group_id": to_name(headers.get("group")),
    }


def is_first_try(headers: Mapping[str, Any]) -> bool:
    """Only first tries are sampled. The other attempts already have a record, which needs its successor."""
    return not (headers.get("retries") or headers.get("replaced_task_nesting") or headers.get("celeriac_retry_of"))


def describe_message(message: Any) -> Record:
    """Returns the field that keeps a kombu message for a retry, or the field that says why it cannot be kept."""
    body = message.body.encode() if isinstance(message.body, str) else bytes(message.body)
    # kombu has already decompressed the body.
    headers = {name: value for name, value in message.headers.items() if name != "compression"}
    try:
        headers_json = json.dumps(headers, allow_nan=False, default=_encode_header)
    except (TypeError, ValueError):
        return {"message_omitted": "malformed"}
    if max(len(body), len(headers_json)) > BODY_LIMIT:
        return {"message_omitted": "too_large"}
    priority = message.properties.get("priority")
    return {
        "message": {
            "body": base64.b64encode(body).decode(),
            "content_type": message.content_type,
            "content_encoding": message.content_encoding,
            "headers": json.loads(headers_json),
            "correlation_id": to_name(message.properties.get("correlation_id")),
            "reply_to": to_name(message.properties.get("reply_to")),
            "priority": priority if isinstance(priority, int) else None,
        }
    }


def _encode_header(value: object) -> str:
    return value.isoformat() if isinstance(value, datetime) else str(value)
