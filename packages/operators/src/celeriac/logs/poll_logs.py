"""Keeps only the latest log of an operator that polls. `poll-logs.ts` in packages/artifacts is its twin."""

from __future__ import annotations

import contextlib
import json

from ..errors import OperatorError
from ..storage import storage, uris

# The last line of a poll's log is a system line that starts with this.
POLL_MARK = "not yet: "


def delete_previous_poll(output_prefix: str, attempt: int) -> None:
    """The log of an attempt that failed stays. A log that cannot be deleted is left to retention."""
    previous = uris.join(uris.parent(output_prefix.rstrip("/")), f"{attempt - 1}.log")
    with contextlib.suppress(OSError, OperatorError, ValueError, LookupError):
        store, folder = storage.locate(previous)
        segments = [f"{folder}.jsonl", *(f"{folder}/{name}" for name in sorted(store.list(folder)))]
        last = json.loads(store.get(segments[-1]).splitlines()[-1])
        if last["stream"] == "system" and last["text"].startswith(POLL_MARK):
            if len(segments) > 1:
                storage.remove_tree(previous)
            store.delete(segments[0])
