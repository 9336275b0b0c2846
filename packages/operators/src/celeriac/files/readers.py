"""One file of each format, read twice and in parts: `survey` finds its types, and `read` gives its rows."""

from __future__ import annotations

import contextlib
import gzip
import itertools
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from typing import IO, cast

import pyarrow as pa
import pyarrow.parquet as pq

from ..artifacts.batches import iterate_parquet
from ..artifacts.frame_notes import describe_parquet
from ..compat import zip
from ..dataset_chunks import first_misfit
from ..errors import InvalidInput, InvalidParams
from ..reading import (
    ARROW_TYPES,
    HEAD_BYTES,
    CsvFile,
    CsvOptions,
    blank_lines,
    check_names,
    convert,
    header_names,
    sniff_delimiter,
    without_tokens,
)
from . import file_system
from .column_types import Column, TextSurvey
from .listing import DataFile
from .text_blocks import cut_blocks, decode

GZIP_MAGIC = b"\x1f\x8b"
TYPE_NAMES = {kind: name for name, kind in ARROW_TYPES.items()}


@contextlib.contextmanager
def open_unpacked(uri: str) -> Iterator[tuple[IO[bytes], IO[bytes]]]:
    """The content without gzip, and the stored file, whose position measures progress."""
    with file_system.open_read(uri) as stored:
        is_packed = stored.read(len(GZIP_MAGIC)) == GZIP_MAGIC
        stored.seek(0)
        yield cast(IO[bytes], gzip.GzipFile(fileobj=stored)) if is_packed else stored, stored


class Reader(ABC):
    """`survey` sets `columns`, under their new names. `report` gets the number of stored bytes that were read."""

    def __init__(self, file: DataFile, options: CsvOptions, report: Callable[[DataFile, int], None]) -> None:
        self.file, self.options, self._report = file, options, report
        self.columns: dict[str, Column] = {}

    @abstractmethod
    def survey(self, most_rows: int | None) -> int:
        """Returns the number of rows that it saw."""

    @abstractmethod
    def read(self, schema: pa.Schema, most_rows: int | None) -> Iterator[pa.Table]:
        """The columns of `schema`: as text where that asks for text, and else in the file's own types."""

    def _rename(self, name: str) -> str:
        return (self.options.rename or {}).get(name, name)

    def _read_text(self) -> Iterator[bytes]:
        with open_unpacked(self.file.entry.uri) as (content, stored):
            for piece in decode(content.read, self.options.encoding):
                if stored.tell() > self.file.entry.size:  # A log that keeps growing would never end.
                    raise InvalidInput("the file is longer than its file system says")
                self._report(self.file, stored.tell())
                yield piece

    def _settle(self, surveys: dict[str, TextSurvey]) -> None:
        declared = {name: Column(ARROW_TYPES[kind]) for name, kind in (self.options.types or {}).items()}
        self.columns = {name: declared.get(name) or survey.column() for name, survey in surveys.items()}

    def _parse(self, cells: pa.ChunkedArray, field: pa.Field, find_line: Callable[[int], int]) -> pa.ChunkedArray:
        own = self.columns[field.name].type
        kind = TYPE_NAMES[field.type if pa.types.is_null(own) or field.type == pa.string() else own]
        tokens = self.options.null_tokens
        values = cells if kind == "string" else convert(without_tokens(cells, tokens), kind)
        if values is not None:
            return values
        row = first_misfit(cells, kind, tokens)
        line, rows = find_line(row), self.options.infer_rows
        problem = f'line {line}, column "{field.name}": "{cells[row].as_py()}" is not {kind}'
        if rows is not None and field.name not in (self.options.types or {}):
            problem += f"; the first {rows} rows are {kind}: raise infer_rows or declare the type"
        raise InvalidInput(problem, line=line, column=field.name)


class CsvReader(Reader):
    def survey(self, most_rows: int | None) -> int:
        surveys: dict[str, TextSurvey] = {}
        rows = 0
        for _, table in self._read_cells(most_rows):
            rows += table.num_rows
            for name, cells in zip(table.column_names, table.columns, strict=True):
                surveys.setdefault(name, TextSurvey(self.options.null_tokens)).add(cells)
        self._settle(surveys)
        return rows

    def read(self, schema: pa.Schema, most_rows: int | None) -> Iterator[pa.Table]:
        for block, table in self._read_cells(most_rows):
            yield pa.table([self._parse(table[field.name], field, block.line_of_row) for field in schema], schema.names)

    def _read_cells(self, most_rows: int | None) -> Iterator[tuple[CsvFile, pa.Table]]:
        options, pieces = self.options, self._read_text()
        first = next(pieces, b"")
        head = first[:HEAD_BYTES].decode("utf-8", "ignore")
        if not head.strip():
            raise InvalidInput("the file is empty")
        delimiter = options.delimiter or sniff_delimiter(head, options.quote)
        names = [self._rename(name) for name in header_names(head, delimiter, options)]
        check_names(names, options._replace(types=None))
        rows, blank = 0, blank_lines(head)
        for lines, content in cut_blocks(itertools.chain([first], pieces), delimiter, options.quote):
            if not content.strip(b"\r\n"):
                continue
            block = CsvFile(content, delimiter, options, lines)
            table = block.read(len(names), max(0, blank - lines)).rename_columns(names)
            yield block, table.slice(0, None if most_rows is None else most_rows - rows)
            rows, options = rows + table.num_rows, options._replace(header=False)
            if most_rows is not None and rows >= most_rows:
                return


class ParquetReader(Reader):
    def survey(self, most_rows: int | None) -> int:
        if self.options.types:
            raise InvalidParams("algo_local_read_file: types: a Parquet file defines its own types")
        with self._open() as parquet:
            schema = parquet.schema_arrow
            check_names([self._rename(name) for name in schema.names], self.options)
            self.pandas_facts = describe_parquet(schema, self.options.rename or {})
            self._stored_names = {self._rename(name): name for name in schema.names}
            self.columns = {self._rename(field.name): Column(field.type) for field in schema}
            return int(parquet.metadata.num_rows)

    def read(self, schema: pa.Schema, most_rows: int | None) -> Iterator[pa.Table]:
        names, rows = [self._stored_names[name] for name in schema.names], 0
        with self._open() as parquet:
            for table in iterate_parquet(parquet, names):
                yield table.rename_columns(schema.names).slice(0, None if most_rows is None else most_rows - rows)
                rows += table.num_rows
                self._report(self.file, self.file.entry.size * rows // parquet.metadata.num_rows)
                if most_rows is not None and rows >= most_rows:
                    return

    @contextlib.contextmanager
    def _open(self) -> Iterator[pq.ParquetFile]:
        with open_unpacked(self.file.entry.uri) as (content, _):
            try:
                yield pq.ParquetFile(content, pre_buffer=False, buffer_size=1 << 20)
            except (pa.ArrowInvalid, OSError) as problem:
                if getattr(problem, "errno", None):  # Arrow reports damaged pages as an OSError without a number.
                    raise
                raise InvalidInput(f"the file is not Parquet: {problem}") from problem
