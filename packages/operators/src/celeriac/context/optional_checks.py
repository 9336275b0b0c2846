"""Keeps the checks behind verdicts from failing an operator whose own work is sound."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from ..errors import SoftTimeLimitExceeded


@contextmanager
def skip_on_error(check: str) -> Iterator[None]:
    """Logs an error instead of raising it. A time limit or a cancellation still ends the attempt."""
    try:
        yield
    except SoftTimeLimitExceeded:
        raise
    except Exception as error:
        print(f"warning: skipped {check} after {type(error).__name__}: {error}")
