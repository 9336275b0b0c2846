"""Prints, logs and warnings of a forked process."""

from __future__ import annotations

import faulthandler
import logging
import sys
import warnings
from typing import IO


def open_output() -> None:
    """Call it after descriptors 1 and 2 were replaced."""
    # New objects: those of the parent may believe that the descriptor is a file that can seek.
    sys.stdout = sys.__stdout__ = _text_stream(1)  # type: ignore[misc, assignment]
    sys.stderr = sys.__stderr__ = _text_stream(2)  # type: ignore[misc, assignment]
    logging.basicConfig(level=logging.INFO, format="%(levelname)s %(name)s: %(message)s", stream=sys.stderr, force=True)
    logging.captureWarnings(True)
    faulthandler.enable(file=2)  # the log of a segmentation fault says where in Python it was


def _text_stream(descriptor: int) -> IO[str]:
    return open(descriptor, "w", buffering=1, encoding="utf-8", errors="backslashreplace", closefd=False)


def reset_warnings() -> None:
    """Each task logs each warning once, whatever earlier tasks of this process logged."""
    warnings.resetwarnings()
    warnings.simplefilter("default")
    warnings.simplefilter("ignore", DeprecationWarning)
    warnings.simplefilter("ignore", PendingDeprecationWarning)
    warnings.simplefilter("ignore", ResourceWarning)
    warnings.onceregistry.clear()  # type: ignore[attr-defined]
