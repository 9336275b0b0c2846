"""Data sets read in parts, so that memory is bounded by a part and not by the file.

CSV comes as text, as `reading` reads it: a type is known when every cell has been seen. Parquet comes with its types.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator, Sequence
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from ..artifacts.long_integers import as_integers
from ..artifacts.model_signature import arrow_type
from ..errors import InvalidInput
from ..runtime.compat import zip
from ..storage import storage
from ..tabular.columns import is_list, is_text, logical_type, normalised
from ..tabular.lists import read_lists
from ..tabular.reading import (
    ARROW_TYPES,
    FILE_NULL_TOKENS,
    HEAD_BYTES,
    MAX_RECORD_BYTES,
    NULL_TOKENS,
    CsvOptions,
    blank_lines,
    convert,
    has_offsets,
    header_names,
    sniff_delimiter,
    without_tokens,
)
from ..tabular.utc_marks import decode_marks, is_bare_time
from .dataset_reading import as_uploaded, open_csv


class DatasetChunks:
    """A pinned data set: `{"uri", "format", "rename", "reading"}`.

    `trained` is the `reading` of a model. Its null tokens apply too, and to text they apply alone unless the data set
    has tokens of its own: a word that was a value in training must stay one. `kept_tokens` has such words by column.
    A column takes a `wanted` name that differs from its own only by case. `written_names` has the names of before.
    """

    def __init__(
        self,
        pin: dict[str, Any],
        batch_rows: int,
        trained: dict[str, Any] | None = None,
        kept_tokens: dict[str, list[str]] | None = None,
        wanted: Sequence[str] = (),
    ) -> None:
        self._uri, self._rename, self._batch_rows = pin["uri"], pin.get("rename") or {}, batch_rows
        with storage.open_read(self._uri) as file:
            head = file.read(HEAD_BYTES)
        self.is_parquet = pin.get("format") == "parquet" or head[:4] == b"PAR1"
        self._options = as_uploaded(CsvOptions(null_tokens=NULL_TOKENS), pin)
        self.null_tokens = (*self._options.null_tokens, *(trained["null_tokens"] if trained else ()))
        self._kept_tokens: dict[str, list[str]] = {}
        self.has_own_tokens = self._options.null_tokens not in (NULL_TOKENS, FILE_NULL_TOKENS)
        if trained and not self.has_own_tokens:
            self._kept_tokens = kept_tokens or {}
            # The first steps of the model blank the tokens of its other text columns.
            self._options = self._options._replace(
                null_tokens=("",) if trained["verbatim"] else tuple(trained["null_tokens"])
            )
        schema = self._read_schema() if self.is_parquet else pa.schema([])  # A CSV file has only text.
        given = schema.names if self.is_parquet else self._csv_names(head)
        written = [self._rename.get(name, name) for name in given]
        self.names = _match_names(written, wanted)
        self.written_names = dict(zip(self.names, written, strict=True))
        self._rename = dict(zip(given, self.names, strict=True))
        self.marks = decode_marks(schema, self._rename)
        self._reading = pin.get("reading") or {}
        self.bare_times = [self._rename.get(each.name, each.name) for each in schema if is_bare_time(each.type)]
        self._given = dict(zip(self.names, given, strict=True))
        self.types = {self.names[at]: kind for at, kind in (self._options.decided or {}).items()}

    def read(self, names: list[str]) -> Iterator[pa.Table]:
        """The columns `names` of all rows, in order, at most `batch_rows` rows at a time; nothing for no rows."""
        for part in self._parquet(names) if self.is_parquet else self._csv(names):
            for start in range(0, part.num_rows, self._batch_rows):
                yield part.slice(start, self._batch_rows)

    def as_input(self, column: pa.ChunkedArray, wanted: str) -> pa.ChunkedArray | None:
        return as_input(column, wanted, None if self.is_parquet else self.null_tokens)

    def may_be_written(self, spec: dict[str, Any]) -> bool:
        """Whether a column of numbers may hold other spellings than the plain one."""
        if self.is_parquet or self.types.get(spec["name"], "string") == "string":
            return not self.is_parquet
        is_settled = self._reading["decimal"] == "," or self.names.index(spec["name"]) in self._reading["declared"]
        # The upload has taken 1.250 for a fraction, but the training file meant 1250.
        return not is_settled and [spec.get("amount", {}).get(key) for key in ("decimal", "unit")] == [",", ""]

    def tokens_of(self, name: str) -> tuple[str, ...]:
        """The unquoted cells that are missing in a text column."""
        kept = self._kept_tokens.get(name, [])
        return () if self.is_parquet else tuple(token for token in self._options.null_tokens if token not in kept)

    def _read_schema(self) -> pa.Schema:
        with storage.open_read(self._uri) as file:
            return pq.ParquetFile(file).schema_arrow

    def _parquet(self, names: list[str]) -> Iterator[pa.Table]:
        with storage.open_read(self._uri) as file:
            parquet = pq.ParquetFile(file, coerce_int96_timestamp_unit="us")
            columns = [self._given[name] for name in names]
            for batch in parquet.iter_batches(self._batch_rows, columns=columns, use_threads=False):
                table = pa.Table.from_batches([batch]).select(columns).rename_columns(names)
                yield normalised(_flat(table))

    def _csv_names(self, head: bytes) -> list[str]:
        text = head.decode("utf-8-sig", "ignore")
        if not text.strip():
            raise InvalidInput("the data set is empty")
        delimiter = self._options.delimiter or sniff_delimiter(text, '"')
        self._options = self._options._replace(delimiter=delimiter)
        self._blank_lines = blank_lines(text)
        return header_names(text, delimiter, self._options)

    def _csv(self, names: list[str]) -> Iterator[pa.Table]:
        """Arrow takes one list of tokens, so each list gets a reader. All readers cut the file into the same blocks."""
        groups: dict[tuple[str, ...], list[str]] = {}
        for name in names:
            groups.setdefault(self.tokens_of(name), []).append(name)
        readers = [self._read_csv(group, self._options._replace(null_tokens=key)) for key, group in groups.items()]
        for parts in zip(*readers, strict=True):
            yield pa.table({name: part.column(name) for part in parts for name in part.column_names}).select(names)

    def _read_csv(self, names: list[str], options: CsvOptions) -> Iterator[pa.Table]:
        given = [self._given[name] for name in names]
        texts = pa.schema([(name, pa.string()) for name in self._given.values()])
        with storage.open_read(self._uri) as file:
            try:
                with open_csv(file, texts, options, self._blank_lines, MAX_RECORD_BYTES, given) as reader:
                    for batch in reader:
                        yield pa.Table.from_batches([batch]).rename_columns(names)
            except pa.ArrowInvalid as problem:
                raise InvalidInput(f"the data set is not CSV: {problem}") from problem


def _match_names(names: list[str], wanted: Sequence[str]) -> list[str]:
    """Twin of `findColumnName`."""
    matched, folded = list(names), [unicodedata.normalize("NFC", name).lower() for name in names]
    for name in sorted({*wanted} - {*names}):
        key = unicodedata.normalize("NFC", name).lower()
        if folded.count(key) == 1 and matched[folded.index(key)] not in wanted:
            matched[folded.index(key)] = name
    return matched


def _flat(table: pa.Table) -> pa.Table:
    for index, field in enumerate(table.schema):
        if pa.types.is_nested(field.type) and not is_list(field.type):
            raise InvalidInput(f'column "{field.name}" is nested ({field.type})', column=field.name)
        if pa.types.is_dictionary(field.type):
            table = table.set_column(index, field.name, pc.cast(table.column(index), field.type.value_type))
    return table


class TypeInference:
    """The type of each text column: the one that the upload found, else the one that all its cells fit."""

    def __init__(self, source: DatasetChunks, names: list[str], texts: Sequence[str] = ()) -> None:
        """The columns `texts` are text to the model. They never become floats, which would show 1.10 as 1.1."""
        self._source, self._names, self._texts = source, names, set(texts)
        self._candidates = {name: list(ARROW_TYPES) for name in names if name not in source.types}
        self._first: dict[str, pa.Array] = {}
        self.utc_columns: set[str] = set(source.marks.get("utc_columns", ()))

    def add(self, table: pa.Table) -> None:
        times = [name for name in self._names if self._source.types.get(name, "datetime") == "datetime"]
        self.utc_columns.update(name for name in times if has_offsets(table.column(name)))
        for name, candidates in self._candidates.items():
            cells = without_tokens(table.column(name), self._source.null_tokens).drop_null()
            if len(cells) == 0:
                continue
            # With the first cell of the file before them, parts with and without a time zone do not both fit.
            first = self._first.setdefault(name, pa.array([cells[0].as_py()]))
            cells = pa.chunked_array([first, *cells.chunks])
            candidates[:] = [kind for kind in candidates if convert(cells, kind) is not None]

    def apply(self, table: pa.Table) -> pa.Table:
        """The columns in the types that were found; call it when all parts were added."""
        tokens = self._source.null_tokens
        return pa.table({name: as_input(table.column(name), self._type(name), tokens) for name in self._names})

    def schema(self) -> pa.Schema:
        return pa.schema([(name, ARROW_TYPES[self._type(name)]) for name in self._names])

    def _type(self, name: str) -> str:
        kind = self._candidates[name][0] if name in self._first else self._source.types.get(name, "string")
        return "string" if kind == "float" and name in self._texts else kind


def as_input(column: pa.ChunkedArray, wanted: str, null_tokens: Sequence[str] | None) -> pa.ChunkedArray | None:
    """A column as a model's signature wants it (number, string, boolean, datetime); None when it is of another type.

    With `null_tokens` the column is the text of a CSV file, and is parsed. `int64` and `uint64` keep every digit.
    """
    if wanted.startswith("list"):
        return read_lists(column if null_tokens is None else without_tokens(column, null_tokens), arrow_type(wanted))
    if wanted in ("int64", "uint64"):
        if null_tokens is not None:
            return as_integers(without_tokens(column, null_tokens), wanted)
        return None if is_text(column.type) else as_integers(column, wanted)
    if null_tokens is not None:
        cells = column if wanted == "string" else without_tokens(column, null_tokens)
        values = convert(cells, {"number": "float", "boolean": "bool"}.get(wanted, wanted))
        if values is None and wanted == "number" and (whole := convert(cells, "int")) is not None:
            return whole.cast(pa.float64(), safe=False)  # Integers of 19 digits are not read as floats.
        return values
    kind = column.type
    if wanted == "string":
        return pc.cast(column, pa.string()) if is_text(kind) else None
    if wanted == "boolean":
        return column if pa.types.is_boolean(kind) else None
    if wanted == "datetime":
        return pc.cast(column, pa.timestamp("us"), safe=False) if logical_type(kind) == "datetime" else None
    is_number = pa.types.is_integer(kind) or pa.types.is_floating(kind) or pa.types.is_decimal(kind)
    return pc.cast(column, pa.float64(), safe=False) if is_number else None


def first_misfit(column: pa.ChunkedArray, wanted: str, null_tokens: Sequence[str] | None) -> int:
    """The first row that does not fit."""
    low, high = 0, len(column)
    while high - low > 1:
        middle = (low + high) // 2
        if as_input(column.slice(low, middle - low), wanted, null_tokens) is None:
            high = middle
        else:
            low = middle
    return low
