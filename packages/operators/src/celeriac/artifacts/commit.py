"""How an attempt's outputs become visible: all at once, once.

One attempt can be executed twice at a time: its worker was cut off, and the broker delivered it elsewhere. Each
execution writes into a folder of its own; the first to commit stands, the others return what it stored and remove what
is theirs. Another attempt has another prefix: an execution that wakes up after it was replaced changes nothing of its
successor.

Local: everything is written to `<prefix>.staging-<token>` and one `rename` makes it `<prefix>`. A crash before the
rename leaves a staging directory that nobody reads; a crash after it leaves a finished attempt. The second rename
fails: the target is a directory that is not empty.

Object stores have no rename: everything is written to `<prefix>/<token>`, its `_committed.json` last, and then
`<prefix>/_committed.json` names the folder. That file is created exclusively where the store can do so. Where it
cannot, two executions that commit in the same instant may both believe that they were first; each then reports a whole
folder, and the engine takes the report that comes first.

After a database restore, a new attempt can have the same run id, operator and number as one that the restore forgot.
So the marker names the attempt that wrote it. An attempt that finds a foreign marker leaves those outputs untouched and
commits to `<prefix>.again-<attempt id>`.

`_committed.json` holds the result, so that a redelivery after the commit answers without running again. Of an
operator that prepares a table it also holds the task, so that cross-validation can repeat it on each fold.
"""

from __future__ import annotations

import contextlib
import datetime
import errno
import re
import secrets
import uuid
from typing import Any

from ..errors import ArtifactNotFound, OperatorError
from . import references, storage, strict_json, uris

MARKER = "_committed.json"
CLOCK_SKEW_S = 2


def choose_prefix(prefix: str, attempt_id: str | None) -> str:
    """Where the attempt commits: at `prefix`, or beside it if another attempt has committed there."""
    marker = None if attempt_id is None else _read_marker(prefix)
    if marker is None or not _is_foreign(marker, attempt_id):
        return prefix
    return f"{prefix.rstrip('/')}.again-{re.sub(r'[^0-9A-Za-z-]', '_', str(attempt_id))}"


def _read_marker(prefix: str) -> dict[str, Any] | None:
    try:
        return references.read_json(uris.join(prefix, MARKER))
    except FileNotFoundError:
        return None


def _is_foreign(marker: dict[str, Any], attempt_id: str | None) -> bool:
    """A marker without an attempt id is foreign if it is older than the attempt, whose UUIDv7 holds a timestamp."""
    if attempt_id is None:
        return False
    if "attempt_id" in marker:
        return marker["attempt_id"] != attempt_id
    try:
        parsed, committed_at = uuid.UUID(attempt_id), datetime.datetime.fromisoformat(marker["committed_at"])
    except (KeyError, ValueError):
        return False
    return parsed.version == 7 and committed_at.timestamp() + CLOCK_SKEW_S < (parsed.int >> 80) / 1_000


def stored_result(prefix: str) -> dict[str, Any] | None:
    """The result an earlier delivery committed at `prefix`, or None."""
    marker = _read_marker(prefix)
    return None if marker is None else marker["result"]


def stored_task(uri: str) -> dict[str, Any] | None:
    """{"algo_name", "params", "inputs"} of the task that made the committed artifact `uri`, where that was kept."""
    return references.read_json(uris.join(uris.parent(uri), MARKER)).get("task")


def stored_inputs(uri: str) -> list[dict[str, Any]]:
    """The tables and transforms that were wired to the operator that made the committed artifact `uri`."""
    marker = references.read_json(uris.join(uris.parent(uri), MARKER))
    if "inputs" in marker:
        return marker["inputs"]
    wired = (marker.get("task") or {}).get("inputs", {})
    return [reference for port in sorted(wired) for reference in wired[port] if reference.get("uri")]


def require_committed(uri: str) -> None:
    """Raises ArtifactNotFound unless the artifact directory `uri` belongs to a committed attempt."""
    prefix = uris.parent(uri)
    if _is_committed(prefix):
        return
    reason = "was never committed" if storage.exists(prefix) else "does not exist"
    raise ArtifactNotFound(f"the artifact {uri} {reason}", uri=uri)


def _is_committed(prefix: str) -> bool:
    if uris.is_local(prefix):
        return storage.exists(uris.join(prefix, MARKER))
    marker = _read_marker(prefix)
    return marker is not None and ("folder" not in marker or storage.exists(uris.join(uris.parent(prefix), MARKER)))


class Outputs:
    """The outputs of one execution of an attempt while it runs. Nothing is written before the first `place`."""

    def __init__(self, prefix: str) -> None:
        self.prefix = prefix.rstrip("/")
        self._is_local = uris.is_local(self.prefix)
        self._token = secrets.token_hex(8)
        self._folder = f"{self.prefix}.staging-{self._token}" if self._is_local else uris.join(self.prefix, self._token)
        self._is_empty = True
        self.attempt_id: str | None = None
        self.task: dict[str, Any] | None = None  # kept for `stored_task`
        self.inputs: list[dict[str, Any]] = []  # kept for `stored_inputs`

    @property
    def is_empty(self) -> bool:
        return self._is_empty

    def uri(self, name: str) -> str:
        """The final URI of the artifact `name` (a port number), valid after the commit."""
        return uris.join(self.prefix if self._is_local else self._folder, name)

    def place(self, name: str) -> str:
        """The URI of the directory to write the artifact `name` into."""
        self._is_empty = False
        return uris.join(self._folder, name)

    def commit(self, result: dict[str, Any]) -> dict[str, Any]:
        """Makes the outputs visible and returns the result to report: this one, or that of an earlier execution."""
        if self._is_empty:
            return result
        marker = {"format": 1, "committed_at": utc_now(), "result": result}
        if self.attempt_id is not None:
            marker["attempt_id"] = self.attempt_id
        if self.inputs:
            marker["inputs"] = self.inputs
        if self.task is not None:
            marker["task"] = self.task
        return self._rename(marker) if self._is_local else self._name(marker | {"folder": self._token})

    def discard(self) -> None:
        """Removes what was written and is not committed. Safe to call at any time, also twice."""
        if self._is_empty:
            return
        self._is_empty = True
        with contextlib.suppress(Exception):  # what stays is read by nobody
            storage.remove_tree(self._folder)

    def _rename(self, marker: dict[str, Any]) -> dict[str, Any]:
        storage.write_bytes(uris.join(self._folder, MARKER), strict_json.dumps(marker))
        try:
            storage.move(self._folder, self.prefix)
        except OSError as problem:
            if problem.errno not in (errno.ENOTEMPTY, errno.EEXIST):
                raise
            earlier = _read_marker(self.prefix)
            if earlier is None:
                raise OperatorError(
                    f"{self.prefix} exists but was not committed by this attempt; remove it and run again"
                ) from problem
            return self._yield_to(earlier)
        self._is_empty = True
        with contextlib.suppress(OSError):  # not every file system can sync a directory
            storage.flush(uris.parent(self.prefix) or "/")
        return marker["result"]

    def _name(self, marker: dict[str, Any]) -> dict[str, Any]:
        content = strict_json.dumps(marker)
        storage.write_bytes(uris.join(self._folder, MARKER), content)
        # A write that reports an error may still take effect, so `discard` must now leave the folder alone.
        self._is_empty = True
        manifest = uris.join(self.prefix, MARKER)
        try:
            storage.create_bytes(manifest, content)
        except OSError:  # Some stores report a lost race as a generic error.
            if not storage.exists(manifest):
                raise
        # What stands there now decides, whoever wrote it.
        standing = references.read_json(manifest)
        if standing.get("folder") == self._token:
            return marker["result"]
        self._is_empty = False
        return self._yield_to(standing)

    def _yield_to(self, marker: dict[str, Any]) -> dict[str, Any]:
        """Drops these outputs in favour of those that another execution of the attempt committed first."""
        self.discard()
        if _is_foreign(marker, self.attempt_id):
            raise OperatorError(f"an attempt from before a restore has just committed to {self.prefix}; run again")
        return marker["result"]


def utc_now() -> str:
    """The current instant, ISO 8601 with milliseconds and Z."""
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
