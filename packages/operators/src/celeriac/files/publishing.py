"""Puts a new file or folder in place: in one step, once per attempt, and only over what Celeriac wrote there.

A hidden folder beside the target holds the drafts and a receipt. The receipt lists the hashes of the files that may be
replaced, and the attempts that wrote last. It is saved before the rename and lists both old and new files, so it is
right whether or not a crash prevents the rename.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
from collections.abc import Iterator
from typing import Any

from ..artifacts import uris
from ..errors import InvalidInput, OperatorError
from ..permissions import PRIVATE_SUFFIX
from . import file_system
from .file_system import Entry

REMEMBERED_ATTEMPTS = 1_000


@contextlib.contextmanager
def publish(target: str, attempt: str) -> Iterator[str]:
    """Gives the URI of a draft to write. The draft replaces `target` when the block ends without an error."""
    path = uris.to_path(target)
    private = uris.from_path(path.with_name(f".{path.name}{PRIVATE_SUFFIX}"))
    found = file_system.describe(private)
    if found is not None and (found.kind != "folder" or found.is_link):
        raise InvalidInput(f"{uris.to_path(private)} must be a plain folder; move it away")
    receipt_uri = uris.join(private, "receipt.json")
    with file_system.open_draft(private) as draft:
        yield draft
        new = _hash_files(_list_files(draft))
        with file_system.lock(private):
            receipt = _read_receipt(receipt_uri)
            if attempt in receipt["attempts"][:-1]:
                print(f"this attempt has written {path} before, and a later one has replaced it")
                return
            present = _list_files(target)
            old = _hash_files(present)
            if old == new:
                print(f"{path} has this content already")
            elif foreign := sorted(old.difference(receipt["files"])):
                name = path / foreign[0].partition(" ")[2]
                raise InvalidInput(
                    f"{name} was not written by write_file, or was changed since, so nothing was replaced; "
                    "move it away or choose another path"
                )
            attempts = [*dict.fromkeys([*receipt["attempts"], attempt])][-REMEMBERED_ATTEMPTS:]
            file_system.put(receipt_uri, json.dumps({"attempts": attempts, "files": sorted(old | new)}).encode())
            if _list_files(target) != present:
                raise OperatorError(f"another program is changing {path}, so nothing was replaced")
            if old != new:
                file_system.replace(draft, target)


def _read_receipt(uri: str) -> dict[str, Any]:
    with contextlib.suppress(FileNotFoundError, ValueError), file_system.open_read(uri) as file:
        return dict(json.load(file))
    return {"attempts": [], "files": []}


def _list_files(uri: str) -> dict[str, Entry]:
    """Everything but folders, by relative name. A single file has the name ``."""
    entry = file_system.describe(uri)
    if entry is None:
        return {}
    if entry.kind != "folder" or entry.is_link:
        return {"": entry}
    return {
        f"{child.name}/{name}".rstrip("/"): found
        for child in file_system.list_folder(uri)
        for name, found in _list_files(child.uri).items()
    }


def _hash_files(files: dict[str, Entry]) -> set[str]:
    """One line of `hash name` for each. Links and devices get no hash, so no receipt ever covers them."""
    lines = set()
    for name, entry in files.items():
        digest = "-"
        if entry.kind == "file" and not entry.is_link:
            digest = hash_file(entry.uri)
        lines.add(f"{digest} {name}")
    return lines


def hash_file(uri: str) -> str:
    digest = hashlib.sha256()
    with file_system.open_read(uri) as file:
        while chunk := file.read(1 << 20):
            digest.update(chunk)
    return digest.hexdigest()
