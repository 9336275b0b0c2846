"""Makes the user's modules importable on Spark's executors, for one attempt."""

from __future__ import annotations

import contextlib
import hashlib
import io
import os
import tempfile
import zipfile
from collections.abc import Iterator, Mapping
from pathlib import Path, PurePosixPath
from typing import TYPE_CHECKING

from .lazy import LazyModule

if TYPE_CHECKING:
    from pyspark import SparkContext
    from pyspark.sql import SparkSession

# Executors reuse a Python worker, with the modules that it has loaded, only for functions with the same variables.
POOL_VARIABLE = "SPARK_USER_CODE_DIGEST"

_pyspark = LazyModule("pyspark")


@contextlib.contextmanager
def ship_modules(spark: SparkSession, modules: Mapping[str, bytes], *, is_connect: bool) -> Iterator[None]:
    """`modules` are sources by their relative paths. The caller restores `sys.path`, which PySpark extends."""
    if not modules:
        yield
        return
    archive = _pack(modules)
    name = f"celeriac-{hashlib.sha256(archive).hexdigest()[:32]}.zip"
    if is_connect:
        # The server keeps the files and the Python workers of each session apart.
        with tempfile.TemporaryDirectory(prefix="celeriac-modules-") as folder:
            Path(folder, name).write_bytes(archive)
            spark.addArtifact(str(Path(folder, name)), pyfile=True)
        yield
    else:
        with _add_to_context(spark.sparkContext, name, archive):
            yield


@contextlib.contextmanager
def _add_to_context(context: SparkContext, name: str, archive: bytes) -> Iterator[None]:
    """Attempts can share a context. It takes each name from one path only, and serves that file until it stops."""
    path = Path(_pyspark.SparkFiles.getRootDirectory(), "celeriac-modules", name)
    if not path.exists():
        path.parent.mkdir(exist_ok=True)
        draft = path.with_suffix(f".{os.getpid()}")
        draft.write_bytes(archive)
        draft.replace(path)
    context.addPyFile(path.as_uri())  # A bare path could be taken for one of the cluster's default file system.
    context.environment[POOL_VARIABLE] = name
    try:
        yield
    finally:
        del context.environment[POOL_VARIABLE]
        context._python_includes.remove(name)  # type: ignore[union-attr, unused-ignore]


def _pack(modules: Mapping[str, bytes]) -> bytes:
    """Equal modules give equal bytes. Folders have entries, or packages without `__init__.py` would not be found."""
    folders = {f"{parent}/": b"" for path in modules for parent in PurePosixPath(path).parents if parent.name}
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        for path, source in sorted({**folders, **modules}.items()):
            archive.writestr(zipfile.ZipInfo(path), source)
    return content.getvalue()
