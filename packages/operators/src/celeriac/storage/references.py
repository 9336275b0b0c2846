"""Resolves stored references, so that a store works at any path.

A reference is relative to the store's root (`runs/<run>/<operator>/1/0`), or a URI below its current or a former root.
Former roots are not recorded: run ids and hashes are unique, so the relative part is recognised by its shape.
In memory every reference is a URI below the current root, which lets algorithms compare them as strings.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from typing import Any
from urllib.parse import unquote

from . import storage, uris

_RUN_ID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
_ROOT_AND_REST = re.compile(rf"(?:(.*)/)?(runs/{_RUN_ID}/[^/]+/\d[^/]*(?:/.*)?|datasets/[0-9a-f]{{64}}/data\.\w+)")
# Only these fields can hold a relative reference. Elsewhere the same text is a user's data.
_REFERENCE_FIELDS = ("uri", "model_uri", "model", "fitted_on", "transforms", "evaluated")
# Lineage identifies rows by the URI in `source`, so it must stay as it was written.
# The `files` of a marker hold sidecars as text, which are resolved when they are read.
_VERBATIM_FIELDS = ("preview", "source", "files")


def resolve(reference: str, root: str | None) -> str:
    """The URI below `root` that the reference names. Any other text is returned unchanged."""
    found = _ROOT_AND_REST.fullmatch(reference)
    if not root or found is None:
        return reference
    root, (former_root, relative) = root.rstrip("/"), found.groups()
    if former_root == root or "%2f" in relative.lower() or {"", ".", ".."} & set(unquote(relative).split("/")):
        return reference
    uri = f"{root}/{relative}"
    # A file that this store lacks may belong to another store with the same layout.
    return uri if former_root is None or (uris.is_encoded(former_root) and storage.exists(uri)) else reference


def make_relative(uri: str, root: str) -> str:
    """A URI outside `root` is returned unchanged."""
    return uri.removeprefix(root.rstrip("/") + "/")


def resolve_all(value: Any, root: str | None) -> Any:
    """Resolves every reference in a JSON value."""
    return map_strings(
        value, lambda text, field: resolve(text, root) if field in _REFERENCE_FIELDS or "://" in text else text
    )


def read_json(uri: str) -> Any:
    """Reads a sidecar, marker or cache entry, and resolves its references against the root that it is stored under."""
    content, found = storage.read_bytes(uri), _ROOT_AND_REST.fullmatch(uri)
    value = json.loads(content)
    # Fast path: nothing needs resolving unless the store has moved or the file holds relative references.
    if (
        not found
        or not isinstance(value, dict)
        or content.count(b"runs/") == content.count(f'"{found[1]}/runs/'.encode())
    ):
        return value
    return value | resolve_all({name: value[name] for name in value if name not in _VERBATIM_FIELDS}, found[1])


def map_strings(value: Any, change: Callable[[str, str], Any], field: str = "") -> Any:
    """Copies a JSON value, with each string replaced by `change(string, name of the nearest enclosing field)`."""
    if isinstance(value, dict):
        return {name: map_strings(item, change, name) for name, item in value.items()}
    if isinstance(value, list):
        return [map_strings(item, change, field) for item in value]
    return change(value, field) if isinstance(value, str) else value
