"""Waiting for an object store that is unreachable."""

from __future__ import annotations

import contextlib
import random
import sys
import time
from collections.abc import Callable, Iterator
from typing import TypeVar

from ..errors import StoreUnavailable

FIRST_PAUSE_S, LONGEST_PAUSE_S, REMIND_AFTER_S = 0.2, 5.0, 60.0

Answer = TypeVar("Answer")

# Not a context variable, because Arrow reads files from threads of its own.
_patience_s = [20.0]


@contextlib.contextmanager
def waiting(seconds: float) -> Iterator[None]:
    """Sets how long this process repeats a request before it raises StoreUnavailable."""
    _patience_s.append(seconds)
    try:
        yield
    finally:
        _patience_s.pop()


def retry(request: Callable[[], Answer]) -> Answer:
    """Repeats the request while it raises StoreUnavailable. A cancel or a time limit interrupts the pauses."""
    started, pause_s = time.monotonic(), FIRST_PAUSE_S
    reported_at: float | None = None
    while True:
        try:
            answer = request()
        except StoreUnavailable as problem:
            now = time.monotonic()
            if now - started >= _patience_s[-1]:
                raise
            if reported_at is None or now - reported_at >= REMIND_AFTER_S:
                print(f"warning: {problem}; waiting for it", file=sys.stderr, flush=True)
                reported_at = now
        else:
            if reported_at is not None:
                print(f"the store answers again after {time.monotonic() - started:.0f} s", file=sys.stderr, flush=True)
            return answer
        time.sleep(pause_s * random.uniform(0.5, 1))
        pause_s = min(2 * pause_s, LONGEST_PAUSE_S)
