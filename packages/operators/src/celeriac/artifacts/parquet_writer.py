"""Parquet files that are hashed while they are written, so that none is ever held in memory."""

from __future__ import annotations

import hashlib
import io
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from . import local_copies

SAMPLE_ROWS = 4_096


def write_parquet(file: HashedFile, table: pa.Table) -> None:
    """Measurements are stored as they are: a dictionary and compression cost much time on them and save little."""
    packed = [name for name, column in zip(table.column_names, table.columns, strict=True) if not _is_measured(column)]
    if len(packed) == table.num_columns:
        pq.write_table(table, file)
    else:
        pq.write_table(table, file, use_dictionary=packed, compression=dict.fromkeys(packed, "snappy"))


def choose_encodings(sample: pa.Table) -> dict[str, Any]:
    """Options for a file that is written in small parts. Arrow would try a dictionary for every column of each."""
    columns = dict(zip(sample.column_names, sample.slice(0, SAMPLE_ROWS).columns, strict=True))
    repeating = [name for name, column in columns.items() if pc.count_distinct(column).as_py() < SAMPLE_ROWS / 2]
    compression = {name: "none" if _is_measured(column) else "snappy" for name, column in columns.items()}
    return {"use_dictionary": repeating, "compression": compression}


def _is_measured(column: pa.ChunkedArray) -> bool:
    if not pa.types.is_floating(column.type) or len(column) < SAMPLE_ROWS:
        return False
    return pc.count_distinct(column.slice(0, SAMPLE_ROWS)).as_py() > 0.95 * SAMPLE_ROWS


class HashedFile(io.RawIOBase):
    """Passes on what is written, hashes it, and keeps a copy on a host that keeps copies."""

    def __init__(self, file: Any) -> None:
        super().__init__()
        self._file, self.digest, self.bytes = file, hashlib.sha256(), 0
        copies = local_copies.current.get()
        self._copy = None if copies is None else local_copies.NewCopy(copies)

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        view = memoryview(data).cast("B")
        self._file.write(view)
        self.digest.update(view)
        if self._copy is not None:
            self._copy.write(view)
        self.bytes += len(view)
        return len(view)

    def tell(self) -> int:
        return self.bytes

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is not None and self._copy is not None:
            self._copy.discard()  # Half a file would evict copies that are of use.
        self.close()

    def close(self) -> None:
        if not self.closed:
            copy, self._copy = self._copy, None
            if copy is not None:
                copy.keep("sha256:" + self.digest.hexdigest())
            self._file.close()
        super().close()
