"""How an attempt's outputs become visible: all at once, once.

One attempt can be executed twice at a time: its worker was cut off, and the broker delivered it elsewhere. Each
execution writes into a folder of its own; the first to commit stands, the others return what it stored and remove what
is theirs. Another attempt has another prefix: an execution that wakes up after it was replaced changes nothing of its
successor.

Local: everything is written to `<prefix>.staging-<token>` and one `rename` makes it `<prefix>`. A crash before the
rename leaves a staging directory that nobody reads; a crash after it leaves a finished attempt. The second rename
fails: the target is a directory that is not empty.

Object stores have no rename: everything is written to `<prefix>/<token>`, and then `<prefix>/_committed.json` is
created if it is absent. It names the folder and lists its files. A folder that it does not name proves nothing.

Stores other than S3 may be unable to create a file exclusively. There two executions that commit in the same instant
may both believe that they were first. So each also puts the marker into its own folder and reports a whole folder, and
the engine takes the report that comes first.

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
from ..runtime.compat import parse_datetime
from . import inventory, outages, references, storage, strict_json, uris

MARKER = "_committed.json"
CLOCK_SKEW_S = 2
MOST_INLINE_BYTES = 512 << 10
MOST_EARLIER_ATTEMPTS = 20
_TOKEN = re.compile(r"[0-9a-f]{16}")


def choose_prefix(prefix: str, attempt_id: str | None) -> tuple[str, dict[str, Any] | None]:
    """Where the attempt commits, and its result if an earlier delivery has committed there.

    That is at `prefix`, or beside it if another attempt has committed there.
    """
    marker = _read_marker(prefix)
    if marker is None or not _is_foreign(marker, attempt_id):
        return prefix, marker and marker["result"]
    beside = f"{prefix.rstrip('/')}.again-{re.sub(r'[^0-9A-Za-z-]', '_', str(attempt_id))}"
    return beside, stored_result(beside)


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
        parsed, committed_at = uuid.UUID(attempt_id), parse_datetime(marker["committed_at"])
    except (KeyError, ValueError):
        return False
    return parsed.version == 7 and committed_at.timestamp() + CLOCK_SKEW_S < (parsed.int >> 80) / 1_000


def stored_result(prefix: str) -> dict[str, Any] | None:
    """The result an earlier delivery committed at `prefix`, or None."""
    marker = _read_marker(prefix)
    return None if marker is None else marker["result"]


def find_earlier_libraries(prefix: str, attempt: int) -> dict[str, str]:
    """The versions that were installed for the latest earlier attempt that committed beside `prefix`."""
    for number in range(attempt - 1, max(0, attempt - MOST_EARLIER_ATTEMPTS), -1):
        if marker := _read_marker(uris.join(uris.parent(prefix), str(number))):
            return dict(marker.get("libraries", {}))
    return {}


def stored_task(uri: str) -> dict[str, Any] | None:
    """{"algo_name", "params", "inputs"} of the task that made the committed artifact `uri`, where that was kept."""
    return _require_marker(uri).get("task")


def stored_inputs(uri: str) -> list[dict[str, Any]]:
    """The tables and transforms that were wired to the operator that made the committed artifact `uri`."""
    marker = _require_marker(uri)
    if "inputs" in marker:
        return marker["inputs"]
    wired = (marker.get("task") or {}).get("inputs", {})
    return [reference for port in sorted(wired) for reference in wired[port] if reference.get("uri")]


def require_committed(uri: str) -> None:
    """Raises ArtifactNotFound unless the artifact directory `uri` belongs to a committed attempt."""
    if not (uris.is_local(uri) and storage.exists(uris.join(uris.parent(uri), MARKER))):
        _require_marker(uri)


def list_files(uri: str) -> list[str]:
    """The names of all files of the committed artifact `uri`, in order."""
    if not uris.is_local(uri) and (files := _require_marker(uri).get("files")):
        port = uri.rpartition("/")[2] + "/"
        return sorted(name.removeprefix(port) for name in files if name.startswith(port))
    store, key = storage.locate(uri)
    return list(store.list(key))


def _require_marker(uri: str) -> dict[str, Any]:
    folder = uris.parent(uri)
    if (marker := inventory.current().markers.get(folder)) is not None:
        return marker
    if (marker := _find_marker(folder)) is None:
        reason = "was never committed" if storage.exists(folder) else "does not exist"
        raise ArtifactNotFound(f"the artifact {uri} {reason}", uri=uri)
    if not uris.is_local(folder):
        inventory.remember(folder, marker)
    return marker


def _find_marker(folder: str) -> dict[str, Any] | None:
    """The folder's name shows the layout, not its scheme: a store may have been copied to or from a disk."""
    prefix, _, name = folder.rpartition("/")
    if not _TOKEN.fullmatch(name):
        return _read_marker(folder)
    standing = _read_marker(prefix)
    if standing is not None and standing.get("folder") == name:
        return standing
    own = None if uris.is_s3(folder) else _read_marker(folder)
    return own if own is not None and (standing is not None or "folder" not in own) else None


class Outputs:
    """The outputs of one execution of an attempt while it runs. Nothing is written before the first `place`."""

    def __init__(self, prefix: str) -> None:
        self.prefix = prefix.rstrip("/")
        self._is_local = uris.is_local(self.prefix)
        self._token = secrets.token_hex(8)
        self._folder = f"{self.prefix}.staging-{self._token}" if self._is_local else uris.join(self.prefix, self._token)
        self._is_empty = True
        self._staged = None if self._is_local else inventory.Staged(self._folder)
        self.has_other_writers = True  # Whether files may have been written without `storage`, as Spark does.
        self.attempt_id: str | None = None
        self.task: dict[str, Any] | None = None  # kept for `stored_task`
        self.libraries: dict[str, str] = {}  # kept for `find_earlier_libraries`
        self.inputs: list[dict[str, Any]] = []  # kept for `stored_inputs`

    @property
    def is_empty(self) -> bool:
        return self._is_empty

    @property
    def home(self) -> str:
        """The folder that holds the artifacts after the commit."""
        return self.prefix if self._is_local else self._folder

    def uri(self, name: str) -> str:
        """The final URI of the artifact `name` (a port number), valid after the commit."""
        return uris.join(self.home, name)

    def settle(self, uri: str) -> str:
        """The URI that an artifact has after the commit. Only one of these outputs changes it."""
        return self.home + uri.removeprefix(self._folder) if uri.startswith(f"{self._folder}/") else uri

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
        if self.libraries:
            marker["libraries"] = self.libraries
        if self.task is not None:
            marker["task"] = self.task
        if self._staged is None:
            return self._rename(marker)
        return self._name(marker | {"folder": self._token, "files": self._describe_files(self._staged.files)})

    def list_staged(self) -> dict[str, int]:
        """The sizes of the files written so far, by name."""
        if self._staged is not None and not self.has_other_writers:
            return {name: facts["bytes"] for name, facts in sorted(self._staged.files.items())}
        store, key = storage.locate(self._folder)
        return store.list(key)

    def _describe_files(self, recorded: dict[str, inventory.FileFacts]) -> dict[str, inventory.FileFacts]:
        files: dict[str, inventory.FileFacts] = {}
        room = MOST_INLINE_BYTES
        for name, size in self.list_staged().items():
            files[name] = recorded[name] if name in recorded and recorded[name]["bytes"] == size else {"bytes": size}
            if "text" in files[name] and (room := room - size) < 0:
                del files[name]["text"]
        return files

    def discard(self) -> None:
        """Removes what was written and is not committed. Safe to call at any time, also twice."""
        if self._is_empty:
            return
        self._is_empty = True
        if self._staged is not None:
            self._staged.files.clear()
        with contextlib.suppress(Exception), outages.waiting(0):  # what stays is read by nobody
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
        if not uris.is_s3(self._folder):
            storage.write_bytes(uris.join(self._folder, MARKER), content)
        # A write that reports an error may still take effect, so `discard` must now leave the folder alone.
        self._is_empty = True
        try:
            standing = marker if storage.create_bytes(uris.join(self.prefix, MARKER), content) else None
        except (OSError, OperatorError):  # Some stores report a lost race as a generic error.
            if (standing := _read_marker(self.prefix)) is None:
                raise
        # The marker that stands decides, whoever wrote it.
        standing = standing or references.read_json(uris.join(self.prefix, MARKER))
        if standing.get("folder") == self._token:
            inventory.remember(self._folder, marker)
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
    return datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")
