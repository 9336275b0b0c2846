"""Puts a new file or folder in place: in one step, once per attempt, and only over what Celeriac wrote there.

A hidden folder beside the target holds the drafts and a receipt. The receipt lists the hashes of the files that may be
replaced, and the attempts that wrote last. It is saved before the rename and lists both old and new files, so it is
right whether or not a crash prevents the rename.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from ...context import Context
from ...errors import InvalidInput, OperatorError
from ...storage import uris
from ..permissions import PRIVATE_SUFFIX
from . import file_system
from .receipts import Receipt, hash_files, list_files


@contextlib.contextmanager
def publish(target: str, attempt: str, ctx: Context | None = None) -> Iterator[str]:
    """Gives the URI of a draft to write. The draft replaces `target` when the block ends without an error."""
    path = uris.to_path(target)
    private = uris.from_path(path.with_name(f".{path.name}{PRIVATE_SUFFIX}"))
    found = file_system.describe(private)
    if found is not None and (found.kind != "folder" or found.is_link):
        raise InvalidInput(f"{uris.to_path(private)} must be a plain folder; move it away")
    receipt_uri = uris.join(private, "receipt.json")
    with file_system.open_draft(private) as draft:
        yield draft
        new = hash_files(list_files(draft))
        with file_system.lock(private):
            receipt = Receipt.load(receipt_uri)
            if receipt.is_superseded(attempt, str(path)):
                return
            present = list_files(target)
            old = hash_files(present)
            receipt.require_replaceable(old, new, str(path))
            receipt = receipt.check_order(ctx, old, new, str(path)) if ctx else receipt
            file_system.put(receipt_uri, receipt.extend(attempt, old | new).encode())
            if list_files(target) != present:
                raise OperatorError(f"another program is changing {path}, so nothing was replaced")
            if old != new:
                file_system.replace(draft, target)
