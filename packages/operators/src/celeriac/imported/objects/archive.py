"""The file of an object: a zip archive that needs neither the run nor the bundle that it came from.

celeriac-model.json   the `Manifest`, which includes the code
model.pkl             the object, by cloudpickle
rows.arrow            a few rows of its features, whose answers are in the manifest
"""

from __future__ import annotations

import contextlib
import functools
import importlib.metadata
import io
import json
import platform
import sys
import types
import zipfile
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any, NamedTuple, TypedDict

import pyarrow as pa

from ...errors import InvalidInput
from ...steps.models import UnusableModel
from ...steps.source import Source
from ..archives import MOST_BYTES
from ..reasons import reason_of
from .description import Description, Examined

MANIFEST_FILE = "celeriac-model.json"
FORMAT = 1
# Every worker has these, and pinning them would give nearly every model its own environment.
_UNPINNED = {"celeriac", "cloudpickle", "dateutil", "joblib", "numpy", "pandas", "pyarrow", "pytz", "scipy"}


class Manifest(TypedDict):
    format: int
    description: Description
    source: Source
    imports_entry: bool  # False for a script, whose import would train again.
    requirements: list[str]
    versions: dict[str, str]  # What the requirements resolved to.
    libraries: dict[str, str]  # The packages that the object itself is made of.
    saved_with: dict[str, str]  # Unpinned packages, for the message if the pickle cannot be read.
    bytecode: str | None  # The version of Python, if the pickle holds compiled code such as a lambda.


class Archive(NamedTuple):
    manifest: Manifest
    content: bytes
    rows: pa.Table


class Pickled(NamedTuple):
    content: bytes
    modules: set[str]
    libraries: dict[str, str]
    bytecode: str | None


def pickle_model(model: Any, reduce: Callable[[Any], Any] = lambda _: None) -> Pickled:
    """`reduce` may say how a class or function is found again. Raises UnusableModel."""
    import cloudpickle  # A cluster that only scores other formats may lack it.

    modules, compiled = set[str](), []

    class Pickler(cloudpickle.Pickler):  # type: ignore[misc]
        def reducer_override(self, value: Any) -> Any:
            if isinstance(value, types.CodeType):
                compiled.append(value)
            elif isinstance(value, types.ModuleType):
                modules.add(value.__name__)
            elif isinstance(value, (type, types.FunctionType)):
                modules.add(value.__module__ or "")
                if reduced := reduce(value):
                    return reduced
            return super().reducer_override(value)

    file = io.BytesIO()
    try:
        Pickler(file, protocol=5).dump(model)
    except MemoryError:
        raise
    except Exception as problem:
        raise UnusableModel(
            f"the model cannot be stored: {reason_of(problem)}{_name_culprit(model, cloudpickle.dumps)}; "
            "keep files, connections and locks out of it, or leave them out in __getstate__"
        ) from None
    if file.tell() > MOST_BYTES:
        raise UnusableModel(f"the model takes more than {MOST_BYTES >> 30} GiB; keep the training rows out of it")
    return Pickled(file.getvalue(), modules, find_libraries(modules), name_python() if compiled else None)


def build_archive(
    pickled: Pickled, examined: Examined, source: Source, requirements: list[str], versions: dict[str, str]
) -> Archive:
    manifest = Manifest(
        format=FORMAT,
        description=examined.description,
        source=Source(code=source["code"], file=source["file"], files=source["files"], function=None, params={}),
        imports_entry=True,
        requirements=requirements,
        versions=versions,
        libraries=pickled.libraries,
        saved_with={name: str(find_version(name)) for name in ("numpy", "pandas")},
        bytecode=pickled.bytecode,
    )
    return Archive(manifest, pickled.content, examined.rows)


def write_archive(file: IO[bytes], archive: Archive) -> None:
    rows = io.BytesIO()
    with pa.ipc.new_stream(rows, archive.rows.schema) as writer:
        writer.write_table(archive.rows)
    # Entries have no time, so that equal models have equal files for the cache.
    with zipfile.ZipFile(file, "w") as zipped:
        zipped.writestr(zipfile.ZipInfo(MANIFEST_FILE), json.dumps(archive.manifest))
        zipped.writestr(zipfile.ZipInfo("model.pkl"), archive.content)
        zipped.writestr(zipfile.ZipInfo("rows.arrow"), rows.getvalue())


def read_archive(file: Path | IO[bytes]) -> Archive:
    """Runs none of the model's code."""
    with zipfile.ZipFile(file) as zipped:
        if any(entry.file_size > MOST_BYTES for entry in zipped.infolist()):
            raise InvalidInput(f"the model takes more than {MOST_BYTES >> 30} GiB")
        manifest = json.loads(zipped.read(MANIFEST_FILE))
        if manifest["format"] != FORMAT:
            raise InvalidInput("the model was stored by a newer release of Celeriac; upgrade this worker")
        return Archive(manifest, zipped.read("model.pkl"), pa.ipc.open_stream(zipped.read("rows.arrow")).read_all())


def name_python() -> str:
    return ".".join(platform.python_version_tuple()[:2])


def find_libraries(modules: set[str]) -> dict[str, str]:
    """The versions of the installed packages that these loaded modules belong to."""
    found = {}
    # This reads the file list of every package, so the usual names are tried first.
    list_owners = functools.cache(getattr(importlib.metadata, "packages_distributions", dict[str, list[str]]))
    for top in sorted({name.partition(".")[0] for name in modules} - _UNPINNED):
        file = Path(getattr(sys.modules.get(top), "__file__", None) or "")
        if not top.startswith("_") and {"site-packages", "dist-packages"}.intersection(file.parts):
            usual = "scikit-learn" if top == "sklearn" else top
            for name in [usual] if find_version(usual) else list_owners().get(top, [])[:1]:
                found[name.lower().replace("_", "-")] = str(find_version(name))
    return found


def list_missing(libraries: dict[str, str]) -> list[str]:
    """The pins that this Python does not satisfy. A build for CPUs only counts as the library itself."""
    return [
        f"{name}=={version}"
        for name, version in libraries.items()
        if version not in map(find_version, (name, f"{name}-cpu", name.removesuffix("-cpu")))
    ]


def find_version(name: str) -> str | None:
    with contextlib.suppress(importlib.metadata.PackageNotFoundError):
        return importlib.metadata.version(name).partition("+")[0]  # PyPI has no builds such as +cpu.
    return None


def _name_culprit(model: Any, dumps: Callable[[Any], bytes]) -> str:
    for name, value in getattr(model, "__dict__", {}).items():
        try:
            dumps(value)
        except Exception:
            return f' (in its attribute "{name}")'
    return ""
