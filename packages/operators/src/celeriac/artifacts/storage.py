"""The artifact store by URI: `locate` picks the driver, and the other functions are shorthands for its methods."""

from __future__ import annotations

import functools
import importlib.util
from typing import IO, Any
from urllib.parse import unquote

from . import uris
from .disk_store import DiskStore
from .fsspec_store import FsspecStore
from .store import ArtifactStore

_DISK = DiskStore("/")


def locate(uri: str) -> tuple[ArtifactStore, str]:
    """The store that holds `uri`, and the key within it."""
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
    return store.open_read(key)


def open_for_arrow(uri: str) -> Any:
    """As `open_read`, but Arrow reads a local file without going through Python."""
    import pyarrow as pa

    return pa.OSFile(str(uris.to_path(uri))) if uris.is_local(uri) else open_read(uri)


def open_write(uri: str) -> IO[bytes]:
    store, key = locate(uri)
    return store.open_write(key)


def read_bytes(uri: str) -> bytes:
    store, key = locate(uri)
    return store.get(key)


def write_bytes(uri: str, content: bytes) -> None:
    with open_write(uri) as file:
        file.write(content)


def create_bytes(uri: str, content: bytes) -> None:
    store, key = locate(uri)
    store.create(key, content)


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
