"""The files that a read operator hands to Spark."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from ..context import Context
from ..data.files.buckets import WRITING_MARKER, refuse_incomplete
from ..data.permissions import is_in_store, readable
from ..errors import ArtifactNotFound, EmptyInputFolder, InvalidInput
from ..storage import storage, uris
from .columns import unused_name
from .lazy import F

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def data_files(ctx: Context, uri: str) -> list[str]:
    """The file itself, or the files in and below a folder in the order of their names, each of which may be read."""
    if not storage.exists(uri):
        raise ArtifactNotFound(f"the file {uri} does not exist", uri=uri)
    below = _local_names(ctx, uris.to_path(uri)) if uris.is_local(uri) else _remote_names(uri)
    if below is None:
        if is_hidden(uri.rpartition("/")[2]):
            raise InvalidInput(f"Spark skips files whose names begin with _ or a dot; rename {uri}")
        return [uri]
    if storage.exists(uris.join(uri, WRITING_MARKER)):
        raise refuse_incomplete(uri)
    if ctx.isolated_team and not uris.is_local(uri):
        below = [name for name in below if not is_in_store(ctx, uris.join(uri, name))]
    if not below:
        raise EmptyInputFolder(f"the folder {uri} has no data files")
    return [uris.join(uri, name) for name in below]


def first_bytes(uri: str, size: int) -> bytes:
    store, key = storage.locate(uri)
    return store.get(key, length=size)


def first_rows(frame: DataFrame, limit: int | None) -> DataFrame:
    """The first rows in order; `limit` alone may take those of any partition."""
    if limit is None:
        return frame
    place = unused_name(frame.columns, "place")
    return frame.withColumn(place, F.monotonically_increasing_id()).orderBy(place).limit(limit).drop(place)


def is_hidden(name: str) -> bool:
    """By Spark's rule, which leaves out markers such as `_SUCCESS` and checksums."""
    return name.startswith(".") or (name.startswith("_") and "=" not in name)


def _local_names(ctx: Context, folder: Path) -> list[str] | None:
    if not folder.is_dir():
        return None
    names = []
    for path in sorted(folder.rglob("*")):
        if is_in_store(ctx, uris.from_path(path)):
            continue
        if path.is_symlink():
            readable(ctx, str(path))
            if path.is_dir():
                raise InvalidInput(f"{path} is a link to a folder; read that folder by its own name")
        if path.is_file() and path.stat().st_size:
            names.append(path.relative_to(folder).as_posix())
    return _visible(names)


def _remote_names(uri: str) -> list[str] | None:
    store, key = storage.locate(uri)
    if store.head(key) is not None:
        return None
    return _visible([name for name, size in store.list(key).items() if size])


def _visible(names: list[str]) -> list[str]:
    if any("_delta_log" in name.split("/") for name in names):
        raise InvalidInput("the folder is a Delta table, whose files hold deleted rows too; read it with algo_dc_sql")
    return [name for name in names if not any(map(is_hidden, name.split("/")))]
