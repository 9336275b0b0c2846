"""The file of an object: a zip archive that needs neither the run nor the bundle that it came from.

celeriac-model.json   the `Manifest`, which includes the code
model.pkl             the object, by cloudpickle
rows.arrow            a few rows of its features, whose answers are in the manifest
"""

from __future__ import annotations

import dis
import io
import json
import platform
import sys
import types
import zipfile
from collections.abc import Callable, Collection
from pathlib import Path
from typing import IO, Any, NamedTuple, TypedDict

import pyarrow as pa

from ...errors import InvalidInput
from ...runtime.compat import NotRequired
from ...steps.libraries import COMMON, find_libraries, find_version, list_code_imports
from ...steps.models import UnusableModel
from ...steps.modules import PACKAGE
from ...steps.source import Source
from ..archives import MOST_BYTES
from ..reasons import reason_of
from .description import Description, Examined

MANIFEST_FILE = "celeriac-model.json"
FORMAT = 1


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
    imports: NotRequired[dict[str, str]]  # The packages that its code imports.
    runs_own_code: NotRequired[bool]  # Otherwise only the training used those.


class Archive(NamedTuple):
    manifest: Manifest
    content: bytes
    rows: pa.Table


class Pickled(NamedTuple):
    content: bytes
    modules: set[str]
    libraries: dict[str, str]
    bytecode: str | None
    imports: set[str]  # The modules that its compiled code imports.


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
    libraries = {n: v for n, v in find_libraries(filter(_is_installed, modules)).items() if n not in COMMON}
    imports = {each.argval for code in compiled for each in dis.get_instructions(code) if each.opname == "IMPORT_NAME"}
    return Pickled(file.getvalue(), modules, libraries, name_python() if compiled else None, imports)


def build_archive(
    pickled: Pickled,
    examined: Examined,
    source: Source,
    requirements: list[str],
    versions: dict[str, str],
    loaded: Collection[str] = (),
) -> Archive:
    """`loaded` are the modules that the training has loaded."""
    own = {PACKAGE, "__main__", *(part for path in source["files"] for part in path.removesuffix(".py").split("/"))}
    seen = {name for name in (*pickled.modules, *pickled.imports, *examined.loaded) if name.split(".")[0] not in own}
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
        imports=find_libraries(seen | list_code_imports(source, loaded)),
        runs_own_code=bool(pickled.bytecode) or any(name.split(".")[0] in own for name in pickled.modules),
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


def _is_installed(module: str) -> bool:
    file = Path(getattr(sys.modules.get(module.partition(".")[0]), "__file__", None) or "")
    return not {"site-packages", "dist-packages"}.isdisjoint(file.parts)


def _name_culprit(model: Any, dumps: Callable[[Any], bytes]) -> str:
    for name, value in getattr(model, "__dict__", {}).items():
        try:
            dumps(value)
        except Exception:
            return f' (in its attribute "{name}")'
    return ""
