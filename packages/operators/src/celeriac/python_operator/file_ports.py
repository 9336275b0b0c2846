"""The Files and Object ports of a Python step. Either artifact is one stored file beside its sidecar."""

from __future__ import annotations

import os
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any, cast

from ..artifacts.tables import read_sidecar
from ..context import Context
from ..context.output_masking import create_file_mask
from ..environments.requirements import parse_requirements
from ..errors import InvalidInput
from ..masking.patterns import MASK
from ..runtime.compat import scratch_directory
from ..steps.objects import Pickled
from ..storage import inventory
from ..storage.folders import LARGEST_MASKED_FILE, Stored, Unstorable, fetch_path, store_path


def read_files(ctx: Context, port: dict[str, Any]) -> Path:
    """A private copy under its original name, which the code may change."""
    index = port["index"]
    folder = Path(ctx.hold(_create_input_folder), str(index)).absolute()
    return _fetch_into(folder, *ctx.stored_input(index, port["type"]))


def gather_files(ctx: Context, port: int, uris: dict[int, str]) -> None:
    """Writes one folder with a subfolder for each item, which is named after its index."""
    folder = Path(ctx.hold(_create_input_folder), str(port), "items")
    for done, (index, uri) in enumerate(uris.items()):
        ctx.progress(done, len(uris), f"gathering item {index}")
        with inventory.own_session():
            _fetch_into(folder / str(index), uri, read_sidecar(uri))
    ctx.write_stored(port, "Files", lambda place: {**store_path(folder, place)})


def write_files(ctx: Context, port: dict[str, Any], path: Path) -> None:
    hide_secrets = create_file_mask(ctx)

    def mask(text: str) -> str:
        if (masked := hide_secrets(text)) != text:
            ctx.warn("value_masked", f'the output "{port["name"]}" held a secret, which was replaced with {MASK}')
        return masked

    ctx.write_stored(port["index"], "Files", lambda place: {**store_path(path, place, mask=mask)})


def read_object(ctx: Context, port: dict[str, Any]) -> Pickled:
    """Validation compares the requirements too, but a partial run may take the object from an earlier version."""
    _, sidecar = ctx.stored_input(port["index"], "Object")
    if (own := _list_requirements(ctx)) != sidecar["requirements"]:
        raise InvalidInput(
            f'the object "{port["name"]}" was made with the requirements {sidecar["requirements"]}, but this operator '
            f"has {own}; give both operators the same requirements, and run both again"
        )
    return Pickled(port["name"], read_files(ctx, port), sidecar["class_name"], sidecar["versions"])


def write_object(ctx: Context, port: dict[str, Any], pickled: Pickled) -> None:
    """A pickle with a mask inside would not load, so one that holds a secret is refused."""
    with pickled.path.open("rb") as file:
        head = file.read(LARGEST_MASKED_FILE).decode(errors="replace")
    if create_file_mask(ctx)(head) != head:
        raise Unstorable("it holds a secret; keep connections out of it, and open them in the operator that needs them")
    facts = {"class_name": pickled.class_name, "versions": pickled.versions, "requirements": _list_requirements(ctx)}
    ctx.write_stored(port["index"], "Object", lambda place: {**store_path(pickled.path, place), **facts})


def _fetch_into(folder: Path, uri: str, sidecar: dict[str, Any]) -> Path:
    return fetch_path(uri, cast(Stored, sidecar), folder / Path(sidecar["name"]).name)


def _list_requirements(ctx: Context) -> list[str]:
    return parse_requirements(ctx.params["requirements"]) if ctx.params["requirements"] else []


def _create_input_folder(ctx: Context) -> AbstractContextManager[str]:
    return scratch_directory("celeriac-inputs-", os.environ.get("CELERIAC_SCRATCH_DIR"))
