"""A DuckDB that sees only the tables it is handed, and its failures as ours."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import shutil
import signal
import tempfile
import threading
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ..errors import InvalidInput, InvalidParams
from ..runtime.extras import import_extra
from .faults import explain_syntax
from .memory import query_memory_bytes

if TYPE_CHECKING:
    from duckdb import DuckDBPyConnection

Node = dict[str, Any]

SETTINGS = {
    "autoinstall_known_extensions": False,
    "autoload_known_extensions": False,
    "allow_community_extensions": False,
    "allow_persistent_secrets": False,
    "python_enable_replacements": False,  # Otherwise a query could name Python's variables as tables.
    "threads": 1,  # The process pool fills the cores already.
    "async_threads": 0,
}


@contextlib.contextmanager
def connect(
    memory_bytes: int | None = None, *, files: Sequence[str] = (), threads: int = 1
) -> Iterator[DuckDBPyConnection]:
    """An empty database whose settings cannot be changed. Beyond `memory_bytes` it spills to disk.

    It may read and write `files`, and no others.
    """
    # Queries may read the directory that DuckDB spills to, so each database has its own.
    with tempfile.TemporaryDirectory(prefix="celeriac-sql-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as folder:
        spilling = {"temp_directory": folder, "max_temp_directory_size": f"{shutil.disk_usage(folder).free // 2}B"}
        with _open(spilling | {"threads": str(threads)}, memory_bytes or query_memory_bytes(), files) as database:
            yield database


def _open(settings: dict[str, str], memory_bytes: int, files: Sequence[str] = ()) -> DuckDBPyConnection:
    duckdb = import_extra("duckdb")
    with _interruptible():
        database = duckdb.connect(config=SETTINGS | settings | {"memory_limit": f"{memory_bytes}B"})
        if files:
            database.execute("SET allowed_paths = ?", [list(files)])
        # External access goes off only now, because DuckDB refuses a temp_directory without it.
        return database.execute(
            "SET enable_external_access = false;"
            "SET TimeZone = 'UTC'; SET enable_progress_bar = false; SET error_on_division_by_zero = false;"
            "SET lock_configuration = true"
        )


@functools.cache
def shared() -> DuckDBPyConnection:
    """The connection of this process for statements that leave nothing behind. To connect costs more than most do."""
    return _open({"temp_directory": ""}, query_memory_bytes())


@contextlib.contextmanager
def explained(what: str) -> Iterator[None]:
    """Turns DuckDB's errors into one line that begins with `what`."""
    duckdb = import_extra("duckdb")
    try:
        with _interruptible():
            yield
    except duckdb.OutOfMemoryException as problem:
        raise MemoryError(f"{what}: {_one_line(str(problem))}") from problem
    except duckdb.Error as problem:
        message = _one_line(str(problem))
        advice = " + adds numbers; join texts with ||" if "'+(VARCHAR" in message else ""
        raise InvalidInput(f"{what}: {message}{advice}") from problem


@contextlib.contextmanager
def _interruptible() -> Iterator[None]:
    """A cancel and a time limit are raised by signal handlers. DuckDB stops then, but raises an error of its own."""
    watched = (signal.SIGTERM, signal.SIGALRM) if threading.current_thread() is threading.main_thread() else ()
    handlers = {number: handler for number in watched if callable(handler := signal.getsignal(number))}
    raised: list[BaseException] = []

    def remember(number: int, frame: Any) -> None:
        try:
            handlers[number](number, frame)
        except BaseException as reason:
            raised.append(reason)
            raise

    try:
        for number in handlers:
            signal.signal(number, remember)
        yield
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)
        if raised:
            raise raised[0] from None


def read_batches(reader: pa.RecordBatchReader) -> Iterator[pa.RecordBatch]:
    """The batches of a streamed result. Arrow reports DuckDB's errors as OSError, so they are converted back."""
    duckdb = import_extra("duckdb")
    try:
        yield from reader
    except OSError as problem:
        kind = duckdb.OutOfMemoryException if str(problem).startswith("Out of Memory") else duckdb.Error
        raise kind(str(problem)) from problem


def syntax_tree(written: str, what: str, prefix: str = "") -> Node:
    """DuckDB's own reading of the query. Raises InvalidParams unless it is exactly one SELECT."""
    query = prefix + written
    if "\0" in query:
        raise InvalidParams(f"{what}: it contains a NUL character")
    statement = "SELECT json_serialize_sql(?, skip_null := true, skip_empty := true)"
    with explained(what):
        [(text,)] = shared().execute(statement, [query]).fetchall()
    try:
        parsed = json.loads(text)
    except RecursionError as problem:
        raise InvalidParams(f"{what}: it is nested too deeply; split it into several steps") from problem
    if parsed.get("error_type") == "parser":
        offset = len(query.encode()[: int(parsed.get("position", 0))].decode(errors="ignore")) - len(prefix)
        raise explain_syntax(f"{what}: {_one_line(parsed['error_message'])}", written, max(0, offset))
    if len(parsed.get("statements", [])) != 1:
        raise InvalidParams(f"{what}: only one SELECT can be run, and a PIVOT must list its values with IN")
    return parsed["statements"][0]["node"]


def nodes(tree: Node) -> Iterator[Node]:
    """The tree and all that is in it, from left to right."""
    waiting: list[Any] = [tree]
    while waiting:
        item = waiting.pop()
        if isinstance(item, dict):
            yield item
            waiting += reversed(item.values())
        elif isinstance(item, list):
            waiting += reversed(item)


def require_distinct_names(names: Iterable[str]) -> None:
    """DuckDB ignores case, and would read the first of two such columns for both."""
    seen: dict[str, str] = {}
    for name in names:
        if (other := seen.setdefault(name.lower(), name)) != name:
            raise InvalidInput(f'SQL cannot tell the columns "{other}" and "{name}" apart; rename one of them first')


def narrowed(column: pa.ChunkedArray) -> pa.ChunkedArray:
    """Sums of whole numbers have 128 bits in DuckDB. They become int64 where they fit."""
    if column.type == pa.decimal128(38, 0):
        with contextlib.suppress(pa.ArrowInvalid):
            return column.cast(pa.int64())
    return column


def _one_line(message: str) -> str:
    return " ".join(message.split("\n\n")[0].split("Candidate functions")[0].split())
