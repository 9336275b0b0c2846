"""Sizes and hashes of remote files, so that they need no listing and can be checked when they are read.

Writers record them for the marker of their commit. Readers remember the markers that they have seen until their
`session` ends. Committed files never change, but retention may delete them, so nothing is remembered for longer.
"""

from __future__ import annotations

import contextlib
import re
import weakref
from collections.abc import Iterator
from typing import Any, TypedDict
from urllib.parse import unquote

from ..runtime.compat import NotRequired
from . import uris

INLINE_BYTES = 64 << 10
_DATASET = re.compile(r"/datasets/([0-9a-f]{64})/data\.\w+$")


class FileFacts(TypedDict):
    bytes: int
    sha256: NotRequired[str]
    text: NotRequired[str]  # A small sidecar travels in the marker, which saves every reader a request.


class Staged:
    """The files that were written below a folder, for as long as its owner holds this object."""

    def __init__(self, folder: str) -> None:
        self.files: dict[str, FileFacts] = {}
        _staged[folder + "/"] = self


class Session:
    def __init__(self) -> None:
        self.markers: dict[str, dict[str, Any]] = {}
        self.files: dict[str, FileFacts] = {}
        self.contents: dict[str, bytes] = {}  # Small files that were read, by hash.


_staged: weakref.WeakValueDictionary[str, Staged] = weakref.WeakValueDictionary()
_sessions: list[Session] = []


@contextlib.contextmanager
def session() -> Iterator[None]:
    """A session inside another one continues it."""
    _sessions.append(current())
    try:
        yield
    finally:
        _sessions.pop()


@contextlib.contextmanager
def own_session() -> Iterator[None]:
    """Forgets at its end what was read in it, for an operator that reads thousands of artifacts."""
    _sessions.append(Session())
    try:
        yield
    finally:
        _sessions.pop()


def current() -> Session:
    """Outside of a session, nothing is remembered."""
    return _sessions[-1] if _sessions else Session()


def is_staged(uri: str) -> bool:
    return uri.startswith(tuple(_staged))


def record(uri: str, facts: FileFacts) -> None:
    """Notes a file for the commit of its folder, if it is being staged."""
    for folder, staged in list(_staged.items()):
        if uri.startswith(folder):
            name = uri.removeprefix(folder)
            staged.files[unquote(name) if uris.is_encoded(uri) else name] = facts


def remember(folder: str, marker: dict[str, Any]) -> None:
    """Notes the marker that commits `folder`."""
    known = current()
    known.markers[folder] = marker
    known.files |= {uris.join(folder, name): facts for name, facts in marker.get("files", {}).items()}


def find_hash(uri: str) -> str | None:
    """The SHA-256 that a remote file must have, where its marker or its name as a data set gives one."""
    if uris.is_local(uri):
        return None
    if facts := current().files.get(uri):
        return facts.get("sha256")
    dataset = _DATASET.search(uri)
    return dataset[1] if dataset else None
