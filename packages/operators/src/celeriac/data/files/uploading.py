"""`publishing` for S3, which has neither a rename nor a lock.

The draft is written to this host and then uploaded file by file. The same table gives the same bytes, so a repeated
execution completes an interrupted one. The receipt takes the place of the lock: it is swapped by a conditional write
and names the content of the latest writer, and any other writer gives up when it sees that.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from ...context import Context
from ...errors import OperatorError
from ...storage import storage, uris
from ..permissions import PRIVATE_SUFFIX
from . import buckets, file_system
from .receipts import Receipt, hash_files, list_files


@contextlib.contextmanager
def upload(target: str, attempt: str, ctx: Context | None = None) -> Iterator[str]:
    """Gives the URI of a local draft to write. It replaces `target` when the block ends without an error."""
    with tempfile.TemporaryDirectory(prefix="celeriac-draft-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as folder:
        draft = uris.from_path(Path(folder).absolute() / "new")
        yield draft
        _Upload(draft, target).run(attempt, ctx)


class _Upload:
    def __init__(self, draft: str, target: str) -> None:
        self._draft, self._target, self._place = draft, target, unquote(target)
        self._receipt_uri = f"{uris.parent(target)}/.{target.rpartition('/')[2]}{PRIVATE_SUFFIX}/receipt.json"
        self._new = hash_files(list_files(draft))
        self._checked: buckets.Facts | None = None

    def run(self, attempt: str, ctx: Context | None) -> None:
        while True:
            seen = buckets.stat(self._receipt_uri)
            receipt = Receipt.load(self._receipt_uri)
            if receipt.is_superseded(attempt, self._place):
                return
            present = list_files(self._target)
            is_interrupted = present.pop(buckets.WRITING_MARKER, None) is not None
            try:
                old = hash_files(present)
            except FileNotFoundError:
                raise self._overtaken() from None
            if buckets.stat(self._receipt_uri) != seen:
                continue  # The files may be those of a writer that the loaded receipt does not know.
            receipt.require_replaceable(old, self._new, self._place)
            receipt = receipt.check_order(ctx, old, self._new, self._place) if ctx else receipt
            # An upload of the previous writer may still be under way, so its files stay replaceable.
            claim = receipt.extend(attempt, old | self._new | set(receipt.latest))._replace(latest=sorted(self._new))
            if buckets.swap(self._receipt_uri, claim.encode(), seen.etag if seen else None):
                break
        if old != self._new or is_interrupted:
            self._replace(old)

    def _replace(self, old: set[str]) -> None:
        names = {line.partition(" ")[2] for line in self._new}
        if names == {""}:
            self._put("")
            return
        marker = uris.join(self._target, buckets.WRITING_MARKER)
        file_system.put(marker, b"")
        self._remove("_SUCCESS")
        for name in sorted({line.partition(" ")[2] for line in self._new - old} - {"_SUCCESS"}):
            self._put(name)
        for name in sorted({line.partition(" ")[2] for line in old} - names):
            self._remove(name)
        self._put("_SUCCESS")
        storage.remove(marker)

    def _put(self, name: str) -> None:
        self._require_latest()
        with uris.to_path(uris.join(self._draft, name)).open("rb") as file:
            buckets.put(uris.join(self._target, name), file)
        self._require_latest()

    def _remove(self, name: str) -> None:
        self._require_latest()
        storage.remove(uris.join(self._target, name))

    def _require_latest(self) -> None:
        """The receipt is read only when it has changed, because it grows with the number of files."""
        now = buckets.stat(self._receipt_uri)
        if (now is None or now != self._checked) and set(Receipt.load(self._receipt_uri).latest) != self._new:
            raise self._overtaken()
        self._checked = now

    def _overtaken(self) -> OperatorError:
        return OperatorError(
            f"another run is writing {self._place} at the same time; run this operator again when that one has ended, "
            "or give each run its own path"
        )
