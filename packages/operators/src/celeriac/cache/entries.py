"""The cache in the artifact store. It has no data of its own, so retention bounds it.

runs/<run>/<operator>/<attempt>/_cache.json   an entry, committed together with the outputs that it describes
cache/<hash>                                  the URI of such an attempt; schedulers remove it when that is gone
"""

from __future__ import annotations

import json
import os
import secrets
import shutil
from pathlib import Path
from typing import Any, NamedTuple

from ..artifacts import storage, strict_json, uris
from ..artifacts.commit import Outputs
from ..artifacts.tables import SIDECAR_FILE
from .code import Modules
from .contents import digest, files_below

ENTRY_FILE = "_cache.json"


class Entry(NamedTuple):
    prefix: str
    run: str
    computed_by: str  # The run in which the algorithm really ran.
    fields: dict[str, str]
    modules: Modules
    reached: list[str]  # The artifacts that its inputs led to, as `Contents` numbered them.
    sizes: dict[str, int]
    result: dict[str, Any]


def find(artifact_root: str, name: Any) -> Entry | None:
    """The entry that was last filed under `name`, unless it is gone or cannot be read."""
    try:
        prefix = _pointer(artifact_root, name).read_text(encoding="utf-8")
        if not prefix.startswith(uris.join(artifact_root, "runs") + "/"):
            return None
        return Entry(**json.loads(storage.read_bytes(uris.join(prefix, ENTRY_FILE))))
    except (OSError, ValueError, TypeError):
        return None


def file_under(artifact_root: str, name: Any, prefix: str) -> None:
    pointer = _pointer(artifact_root, name)
    pointer.parent.mkdir(exist_ok=True)
    draft = pointer.with_suffix(f".{secrets.token_hex(8)}")
    draft.write_text(prefix, encoding="utf-8")
    draft.replace(pointer)


def staged_sizes(outputs: Outputs) -> dict[str, int]:
    folder = uris.to_path(outputs.place(ENTRY_FILE)).parent
    return {str(path.relative_to(folder)): path.stat().st_size for path in files_below(folder)}


def stage(entry: Entry, outputs: Outputs) -> None:
    storage.write_bytes(outputs.place(ENTRY_FILE), strict_json.dumps(entry._asdict()))


def take(entry: Entry, outputs: Outputs, reached: list[str]) -> dict[str, Any]:
    """Stages the files of the entry and returns its result. Raises OSError or ValueError if they are not whole.

    Every reference is moved to its twin among `reached`, so that nothing points into the earlier run any more.
    """
    twins = dict(zip(entry.reached, reached, strict=True))

    def moved(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: moved(item) for key, item in value.items()}
        if isinstance(value, list):
            return [moved(item) for item in value]
        if not isinstance(value, str):
            return value
        if value.startswith(f"{entry.prefix}/"):
            return outputs.prefix + value.removeprefix(entry.prefix)
        return twins.get(value, value)

    for name, size in entry.sizes.items():
        source, target = uris.to_path(entry.prefix) / name, outputs.place(name)
        if source.stat().st_size != size:
            raise ValueError(f"{source} was changed")
        if source.name == SIDECAR_FILE:
            storage.write_bytes(target, strict_json.dumps(moved(json.loads(source.read_bytes()))))
        else:
            _link(source, uris.to_path(target))
    return moved(entry.result)


def _link(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    try:
        os.link(source, target)
    except OSError:  # Not every file system has hard links, and each limits their number.
        shutil.copyfile(source, target)
        storage.flush(str(target))


def _pointer(artifact_root: str, name: Any) -> Path:
    return uris.to_path(artifact_root) / "cache" / digest(name).removeprefix("sha256:")
