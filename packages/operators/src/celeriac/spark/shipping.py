"""Runs a function of this package over the rows of a DataFrame, on executors that do not have the package.

The package travels inside the query. `addPyFile` would bind one version to a context that outlives the attempt, and
Spark Connect has another call for it. Executors get this module by value, so `_run` may use the standard library only.
"""

from __future__ import annotations

import contextlib
import importlib
import io
import json
import pickle
import re
import socket
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ..errors import AlgorithmNotFound, InvalidInput
from .failures import is_from_spark
from .lazy import LazyModule

if TYPE_CHECKING:
    import pyarrow as pa
    from pyspark.sql import DataFrame
    from pyspark.sql.types import StructType

PACKAGE = "celeriac"
DISTRIBUTIONS = {"sklearn": "scikit-learn", "yaml": "PyYAML"}
_REPORT = re.compile(r"celeriac-report:([0-9a-f]+)")
_cloudpickle = LazyModule("pyspark.cloudpickle")


def map_batches(
    frame: DataFrame,
    work: Callable[[Iterator[pa.RecordBatch]], Iterator[pa.RecordBatch]],
    schema: StructType,
    versions: dict[str, str],
) -> DataFrame:
    """As `mapInArrow`. `work` is pickled, and executors must have these versions of these modules."""
    package, pickled = _pack(), pickle.dumps(work, protocol=5)
    _cloudpickle.register_pickle_by_value(sys.modules[__name__])
    return frame.mapInArrow(lambda batches: _run(package, pickled, versions, batches), schema)


@contextlib.contextmanager
def executor_errors() -> Iterator[None]:
    """Raises what `work` refused on an executor, in its own words."""
    try:
        yield
    except Exception as error:
        if not is_from_spark(error) or not (found := _REPORT.search(str(error))):
            raise
        is_input, message = json.loads(bytes.fromhex(found[1]))
        raise (InvalidInput if is_input else AlgorithmNotFound)(message) from None


def _pack() -> bytes:
    root, content = Path(__file__).parents[1], io.BytesIO()
    with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        for file in sorted(root.rglob("*.py")):
            archive.writestr(f"{PACKAGE}/{file.relative_to(root).as_posix()}", file.read_bytes())
    return content.getvalue()


def _run(package: bytes, pickled: bytes, versions: dict[str, str], batches: Iterator[Any]) -> Iterator[Any]:
    place = f"{sys.executable} on the executor {socket.gethostname()}"
    try:
        for name, wanted in versions.items():
            if (found := importlib.import_module(name).__version__) != wanted:
                library = DISTRIBUTIONS.get(name, name)
                advice = f"install {library}=={wanted} on every executor, or use the local operator"
                raise _report(False, f"the model needs {library} {wanted}, but {place} has {found}; {advice}")
        with _installed(package):
            yield from pickle.loads(pickled)(batches)
    except Exception as error:
        cause: BaseException | None = error
        while cause is not None and not isinstance(cause, ModuleNotFoundError):
            cause = cause.__context__
        if cause is not None and cause.name:
            name = cause.name.partition(".")[0]
            library = DISTRIBUTIONS.get(name, name) + (f"=={versions[name]}" if name in versions else "")
            advice = "install it on every executor, or use the local operator"
            raise _report(False, f"the package {library} is not installed for {place}; {advice}") from None
        if getattr(error, "code", None) == "TASK_INVALID_INPUT":
            raise _report(True, f"{error} (Spark counts rows within one batch)") from None
        raise


def _report(is_input: bool, message: str) -> Exception:
    """Only the text of an exception reaches the driver. As hex, it survives any quoting."""
    return RuntimeError(f"celeriac-report:{json.dumps([is_input, message[:600]]).encode().hex()}")


@contextlib.contextmanager
def _installed(package: bytes) -> Iterator[None]:
    """Spark reuses its Python processes, so another version of the package may come before and after this one."""

    def unload() -> dict[str, Any]:
        return {name: sys.modules.pop(name) for name in list(sys.modules) if name.partition(".")[0] == PACKAGE}

    with tempfile.TemporaryDirectory(prefix="celeriac-package-") as folder:
        zipfile.ZipFile(io.BytesIO(package)).extractall(folder)
        earlier, finders = unload(), sys.meta_path[:]
        sys.path.insert(0, folder)
        try:
            yield
        finally:
            sys.path.remove(folder)
            unload()
            sys.modules.update(earlier)
            sys.meta_path[:] = [each for each in sys.meta_path if each in finders or not _is_ours(each)]


def _is_ours(finder: object) -> bool:
    return type(finder).__module__.partition(".")[0] == PACKAGE
