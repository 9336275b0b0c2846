"""Table artifacts: `sidecar.json` beside `table.parquet`, or beside the Parquet parts that its `files` lists."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cached_property
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq

from ..errors import ArtifactNotFound
from . import commit, inventory, local_copies, references, statistics, storage, uris
from .columns import normalised, require
from .hashed_file import HashedFile
from .parquet_writer import write_parquet

TABLE_FILE = "table.parquet"
SIDECAR_FILE = "sidecar.json"
# What a scored, clustered or split table tells about its own columns; kept as long as the column is.
COLUMN_FACTS = ("score_column", "prediction_column", "cluster_column", "group_column")


class DamagedCopy(OSError):
    """The copy on this host could not be read and was removed."""


class TableArtifact:
    """A committed table. The sidecar is read at once, the data when first asked for."""

    def __init__(self, uri: str) -> None:
        self.uri = uri
        self.sidecar = read_sidecar(uri)
        self._table: pa.Table | None = None
        if not uris.is_local(uri) and (content := self.content):  # A marker that was copied may list no files.
            facts: inventory.FileFacts = {"bytes": content[1], "sha256": content[0].removeprefix("sha256:")}
            inventory.current().files.setdefault(self.parts[0], facts)

    @property
    def rows(self) -> int:
        return self.sidecar["rows"]

    @property
    def transforms(self) -> list[str]:
        """URIs of the fitted transforms that made this table from raw data, in order."""
        return self.sidecar.get("transforms", [])

    @property
    def parts(self) -> list[str]:
        """URIs of the Parquet files, in the order of the rows."""
        names = self.sidecar.get("files", [TABLE_FILE])
        return [uris.join(self.uri, name) for name in names if name.endswith(".parquet")]

    @property
    def content(self) -> tuple[str, int] | None:
        """The hash and the size of its file. A table in parts has none, since its hash is not that of a file."""
        sidecar = self.sidecar
        is_one_file = self.parts == [uris.join(self.uri, TABLE_FILE)] and {"data_hash", "bytes"} <= sidecar.keys()
        return (sidecar["data_hash"], sidecar["bytes"]) if is_one_file else None

    @cached_property
    def schema(self) -> pa.Schema:
        """Names and types, without reading any row."""
        if not uris.is_local(self.uri) and self._would_be_fetched():
            store, key = storage.locate(self.parts[0])
            with suppress(FileNotFoundError, pa.ArrowInvalid), store.open_read(key) as stored:  # Reported below.
                return pq.ParquetFile(stored, pre_buffer=False).schema_arrow
        with suppress(DamagedCopy), self.open_part(self.parts[0]) as file:
            return file.schema_arrow
        with open_parquet(self.parts[0]) as file:
            return file.schema_arrow

    def read(self, columns: Sequence[str] | None = None) -> pa.Table:
        """The data. Raises ArtifactNotFound when the file is gone, and InvalidInput for a column that it lacks.

        The whole table is kept for the next call. Named columns are not, so that a caller can go column by column.
        """
        if columns is not None:
            names = list(columns)
            if any(self.schema.get_field_index(name) < 0 for name in names):
                require(self.schema.empty_table(), names)
            if self._table is not None:
                return self._table.select(names)
            return pa.concat_tables([self._read_part(part, names) for part in self.parts]).select(names)
        if self._table is None:
            self._fetch()
            self._table = pa.concat_tables([self._read_part(part) for part in self.parts])
        return self._table

    @contextmanager
    def open_part(self, part: str) -> Iterator[pq.ParquetFile]:
        """Opens the copy on this host if there is one, and else the file in the store. Raises DamagedCopy.

        For a remote table `storage` does that, and checks the copy first.
        """
        copies, content = local_copies.current.get(), self.content if uris.is_local(part) else None
        if copies is None or content is None or (copy := copies.open(*content)) is None:
            with open_parquet(part) as file:
                yield file
            return
        try:
            with copy:
                yield pq.ParquetFile(copy, pre_buffer=False)
        except (OSError, pa.ArrowInvalid) as problem:
            # Locality would bring every retry back to this copy.
            copies.drop(content[0])
            raise DamagedCopy(f"the copy of {part} in {copies.directory} cannot be read: {problem}") from problem

    def _read_part(self, part: str, columns: list[str] | None = None) -> pa.Table:
        with suppress(DamagedCopy), self.open_part(part) as file:
            return file.read(columns, use_threads=False)
        return read_parquet(part, columns)

    def _would_be_fetched(self) -> bool:
        copies, content = local_copies.current.get(), self.content
        return copies is not None and content is not None and copies.takes(content[1]) and not copies.has(*content)

    def _fetch(self) -> None:
        """Copies the file from a shared disk to this host. That pays only when all of it is about to be read anyway."""
        copies, content = local_copies.current.get(), self.content
        if copies is None or content is None or not uris.is_local(self.uri) or not self._would_be_fetched():
            return
        with (
            suppress(FileNotFoundError),  # The read that follows reports it.
            storage.open_read(self.parts[0]) as source,
            HashedFile(Path(os.devnull).open("wb")) as copy,
        ):
            shutil.copyfileobj(source, copy, 1 << 20)
            copies.fetched[content[0]] = copy.bytes


def read_sidecar(uri: str) -> dict[str, Any]:
    """The sidecar of a committed artifact. Raises ArtifactNotFound."""
    commit.require_committed(uri)
    try:
        return references.read_json(uris.join(uri, SIDECAR_FILE))
    except FileNotFoundError as problem:
        raise ArtifactNotFound(f"the artifact {uri} has no {SIDECAR_FILE}", uri=uri) from problem


def read_parquet(uri: str, columns: list[str] | None = None, limit: int | None = None) -> pa.Table:
    """A Parquet file, or its first `limit` rows, as a table. It is read without threads."""
    with open_parquet(uri) as file:
        if limit is None or limit >= file.metadata.num_rows:
            return file.read(columns, use_threads=False)
        batches, rows = [], 0
        for batch in file.iter_batches(columns=columns, use_threads=False):
            batches.append(batch)
            if (rows := rows + batch.num_rows) >= limit:
                break
        return pa.Table.from_batches(batches).slice(0, limit)


@contextmanager
def open_parquet(uri: str) -> Iterator[pq.ParquetFile]:
    """The file is neither mapped nor read ahead, because either would hold it in memory beside the table."""
    try:
        with storage.open_for_arrow(uri) as file:
            yield pq.ParquetFile(file, pre_buffer=False)
    except FileNotFoundError as problem:
        raise ArtifactNotFound(f"{uri} does not exist", uri=uri) from problem


def write_table(place: str, table: pa.Table, facts: dict[str, Any]) -> dict[str, Any]:
    """Writes the table and its sidecar into the directory `place`; returns the sidecar.

    `facts` is merged into the sidecar: transforms, created_by, column facts.
    """
    table = normalised(table)
    with storage.open_hashed(uris.join(place, TABLE_FILE)) as file:
        write_parquet(file, table)
    sidecar = {
        "format": 1,
        "type": "Table",
        "rows": table.num_rows,
        "columns": statistics.describe(table),
        "preview": statistics.preview(table),
        "files": [TABLE_FILE],
        "bytes": file.bytes,
        "data_hash": "sha256:" + file.digest.hexdigest(),
        "created_at": commit.utc_now(),
        **facts,
    }
    storage.write_bytes(uris.join(place, SIDECAR_FILE), statistics.fit(sidecar))
    return sidecar
