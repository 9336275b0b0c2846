"""Chooses Celery's pool. It imports nothing at first, because gevent must patch the standard library before that."""

import gc
import json
import os
import sys
from pathlib import Path
from typing import Any

from . import Frame, Refusal

_COLLECT_AFTER = 10_000  # New objects. With more, garbage that holds large responses would pile up.
_NAMES = {
    "celery.concurrency.prefork": "prefork",
    "celery.concurrency.thread": "threads",
    "celery.concurrency.gevent": "gevent",
    "celery.concurrency.solo": "solo",
}
_ENVIRONMENT, _FOLDER = dict(os.environ), Path.cwd()


def patch_for_gevent() -> None:
    try:
        from gevent import monkey
    except ImportError:
        raise Refusal(f"the pool gevent needs the package gevent, which {sys.executable} does not have") from None
    monkey.patch_all()


def name_pool(pool_class: type) -> str | None:
    """Gives None for a pool that this worker does not have."""
    return _NAMES.get(pool_class.__module__)


def find_pool_class(app: Any, given: str | None, setup: Frame) -> Any:
    """Receivers of `worker_init` expect a class, as Celery's command line gives them."""
    from celery.concurrency import get_implementation

    try:
        pool_class = get_implementation(given or app.conf.worker_pool)
    except (ImportError, AttributeError, ValueError):
        pool_class = None
    if not isinstance(pool_class, type):
        raise Refusal(describe_refusal(given or app.conf.worker_pool))
    if name_pool(pool_class) == "gevent" and given != "gevent":
        _start_again({**setup, "options": {**setup["options"], "pool_cls": "gevent"}})
    return pool_class


def describe_refusal(pool: str) -> str:
    return f"the pool {pool} is not supported; use prefork, threads, gevent or solo"


def _start_again(setup: Frame) -> None:
    """Only the application's settings have named gevent, and it is too late to patch what it has imported."""
    sys.stdout.flush()
    os.chdir(_FOLDER)
    os.execve(sys.executable, sys.orig_argv, {**_ENVIRONMENT, "CELERIAC_CELERY_SETUP": json.dumps(setup)})


def tune_collector() -> None:
    """Hundreds of waiting calls would be scanned again and again, and a full scan would copy a parent's pages."""
    gc.freeze()
    youngest, *older = gc.get_threshold()
    if youngest:
        gc.set_threshold(max(youngest, _COLLECT_AFTER), *older)
