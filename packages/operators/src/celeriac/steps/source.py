"""The source of a step: its code, the files of its bundle, and the values that it is called with."""

from __future__ import annotations

import base64
import hashlib
import json
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypedDict, Union

from ..errors import ArtifactNotFound, InvalidInput
from ..values.forms import Form, decode

if TYPE_CHECKING:
    from ..dataframes.frame_notes import Notes

# By path: text, or {"base64": ...}.
Files = dict[str, Union[str, dict[str, str]]]
# Stands for `..` at the start of a path, for a file of the project above the operator's working folder.
PARENT = "__parent__"


class _LaterFields(TypedDict, total=False):
    """Models of earlier releases lack these."""

    python_types: Form
    returns: list[str]
    frames: Notes  # For a served operator, it also has the types that its columns had in training.


class Source(_LaterFields):
    """Plain JSON, so that a model can store it."""

    code: str | None
    file: str | None
    function: str | None
    files: Files
    params: dict[str, Any]


def load_params(source: Source) -> dict[str, Any]:
    """A copy for each call, because a served operator is called many times and may change what it gets."""
    return dict(decode(source["params"], source.get("python_types")))


def read_bundle(artifact_root: str | None, bundle: str) -> Files:
    """The files of a stored bundle. Raises ArtifactNotFound, or InvalidInput if they do not match its hash."""
    from ..storage import storage, uris

    advice = "submit the DAG again from its files"
    try:
        if artifact_root is None:
            raise FileNotFoundError(bundle)
        content = storage.read_bytes(uris.join(artifact_root, "bundles", f"{bundle}.json"))
    except FileNotFoundError:
        raise ArtifactNotFound(f"the bundle {bundle} is not in the artifact store; {advice}") from None
    if hashlib.sha256(content).hexdigest() != bundle:
        raise InvalidInput(f"the stored bundle {bundle} does not match its hash; delete the damaged file and {advice}")
    files: Files = json.loads(content)["files"]
    return files


def unpack_project(files: Files, top: Path) -> Path:
    """Returns the working folder, which is deep enough below `top` for the files above it to fit."""
    levels: dict[int, Files] = {}
    for name, content in files.items():
        path, level = name, 0
        while path.startswith(f"{PARENT}/"):
            path, level = path.partition("/")[2], level + 1
        levels.setdefault(level, {})[path] = content
    folder = top.joinpath(*["bundle-files"] * (max(levels, default=0) + 1))
    folder.mkdir(parents=True)
    for level, own in levels.items():
        unpack(own, [folder, *folder.parents][level])
    return folder


def unpack(files: Files, folder: Path) -> None:
    """Writes regular files below the empty `folder`. Raises InvalidInput for a path that leads anywhere else."""
    for name, content in files.items():
        if "\\" in name or "\0" in name or not {"", ".", ".."}.isdisjoint(name.split("/")):
            raise InvalidInput(f"the bundle has a file named {name!r}; use relative paths without . or ..")
        path = folder / name
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            with path.open("xb") as file:
                file.write(content.encode() if isinstance(content, str) else base64.b64decode(content["base64"]))
        except (FileExistsError, NotADirectoryError):
            raise InvalidInput(f"the bundle's file {name!r} collides with another of its files; rename one") from None
