"""The artifact store by URI: `locate` picks the driver, and the other functions are shorthands for its methods.

On a remote store they also keep the `inventory`: they record what they write, and check what they read.
"""

from __future__ import annotations

import functools
import hashlib
import importlib.util
import re
import shutil
from typing import IO, Any, cast
from urllib.parse import unquote

from ..runtime import system
from . import inventory, uris
from .disk_store import DiskStore
from .downloads import Download
from .fsspec_store import FsspecStore
from .hashed_file import HashedFile
from .store import ArtifactStore

_DISK = DiskStore("/")
# Most URIs have nothing to decode or normalise. Parsing one takes longer than opening its file.
_PLAIN_FILE_URI = re.compile(r"file:///((?:[\w-][\w.-]*/)*[\w-][\w.-]*)", re.ASCII)


def locate(uri: str) -> tuple[ArtifactStore, str]:
    """The store that holds `uri`, and the key within it."""
    if plain := _PLAIN_FILE_URI.fullmatch(uri):
        return _DISK, plain[1]
    if uris.is_local(uri):
        return _DISK, str(uris.to_path(uri)).lstrip("/")
    if uris.is_s3(uri) and _has_obstore():
        from .s3_store import S3Store

        bucket, _, key = uri.removeprefix("s3://").partition("/")
        return S3Store(bucket), unquote(key).rstrip("/")
    fs, path = filesystem(uri)
    return FsspecStore(fs), path


@functools.cache
def _has_obstore() -> bool:
    """The Python of a cluster may have s3fs instead."""
    return importlib.util.find_spec("obstore") is not None


def filesystem(uri: str) -> tuple[Any, str]:
    """The fsspec file system of a remote URI and the path within it."""
    import fsspec

    fs, path = fsspec.core.url_to_fs(unquote(uri) if uris.is_s3(uri) else uri)
    return fs, path


def exists(uri: str) -> bool:
    store, key = locate(uri)
    return store.exists(key)


def open_read(uri: str) -> IO[bytes]:
    store, key = locate(uri)
    sha256 = inventory.find_hash(uri)
    return Download(uri, (store, key), sha256).open() if sha256 else store.open_read(key)


def open_for_arrow(uri: str) -> Any:
    """As `open_read`, but Arrow reads a local file or copy without going through Python."""
    import pyarrow as pa

    if uris.is_local(uri):
        return pa.OSFile(str(uris.to_path(uri)))
    file = open_read(uri)
    try:
        native = pa.OSFile(system.find_descriptor_path(file.fileno()))
    except OSError:  # It is no copy, or this is not Linux.
        return file
    file.close()
    return native


def open_write(uri: str) -> IO[bytes]:
    store, key = locate(uri)
    if uris.is_local(uri) or not inventory.is_staged(uri):
        return store.open_write(key)
    return cast(IO[bytes], HashedFile(store.open_write(key), uri))


def open_hashed(uri: str) -> HashedFile:
    file: object = open_write(uri)
    return file if isinstance(file, HashedFile) else HashedFile(file)


def read_bytes(uri: str) -> bytes:
    store, key = locate(uri)
    if not (sha256 := inventory.find_hash(uri)):
        return store.get(key)
    facts = inventory.current().files.get(uri)
    return facts["text"].encode() if facts and "text" in facts else Download(uri, (store, key), sha256).read()


def download(uri: str, target: IO[bytes]) -> None:
    """Copies the whole object. Unlike `open_read`, this checks its hash whatever its size."""
    if sha256 := inventory.find_hash(uri):
        Download(uri, locate(uri), sha256).copy_to(target)
        return
    with open_read(uri) as source:
        shutil.copyfileobj(source, target, 1 << 20)


def write_bytes(uri: str, content: bytes) -> None:
    with open_write(uri) as file:
        file.write(content)
    if not uris.is_local(uri) and uri.endswith("/sidecar.json") and len(content) <= inventory.INLINE_BYTES:
        sha256 = hashlib.sha256(content).hexdigest()
        inventory.record(uri, {"bytes": len(content), "sha256": sha256, "text": content.decode()})


def create_bytes(uri: str, content: bytes) -> bool:
    """True only if this write is certain to be the one that stands."""
    store, key = locate(uri)
    return store.create(key, content) and store.creates_exclusively


def copy(source: str, target: str, size: int) -> None:
    """Copies an object of `size` bytes within its store, without downloading it."""
    store, key = locate(source)
    store.copy(key, locate(target)[1])
    sha256 = inventory.find_hash(source)
    inventory.record(target, {"bytes": size, "sha256": sha256} if sha256 else {"bytes": size})


def list_files(uri: str) -> dict[str, int]:
    """The sizes of the files directly in a directory, by name and in the order of names. Raises FileNotFoundError."""
    store, key = locate(uri)
    files = store.list(key, recursive=False)
    if not files and not store.exists(key):
        raise FileNotFoundError(uri)
    return files


def move(source: str, target: str) -> None:
    store, key = locate(source)
    store.move(key, locate(target)[1])


def remove(uri: str) -> None:
    store, key = locate(uri)
    store.delete(key)


def flush(uri: str) -> None:
    store, key = locate(uri)
    store.flush(key)


def remove_tree(uri: str) -> None:
    store, key = locate(uri)
    store.delete_prefix(key)
