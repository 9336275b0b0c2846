"""Hive partitions: folders named `column=value`."""

from __future__ import annotations

import contextlib
import functools
import re
from collections.abc import Iterable
from urllib.parse import unquote

import pyarrow as pa
import pyarrow.compute as pc

from ...errors import InvalidInput
from ...storage import uris
from . import file_system

MISSING = "__HIVE_DEFAULT_PARTITION__"
# Folder names have no types, so `write_file` stores the table's schema beside them.
SCHEMA_FILE = "_celeriac_schema"
# Hive's list, and a first character that would hide the folder or spell MISSING.
ESCAPED = re.compile(r"""[\x00-\x1f\x7f"#%'*/:=?\\{\[\]^]|^[._~]""")


def parse_partitions(path: str) -> dict[str, str | None]:
    """The values that the folders of a relative path give to their columns."""
    pairs = (folder.split("=", 1) for folder in path.split("/")[:-1] if "=" in folder[1:])
    return {unquote(name): None if value == MISSING else unquote(value) for name, value in pairs}


def name_folders(table: pa.Table, names: list[str]) -> pa.ChunkedArray:
    """The relative folder of each row."""
    levels = []
    for name in names:
        kind = table.schema.field(name).type
        if pa.types.is_nested(kind) or pa.types.is_floating(kind) or "binary" in str(kind):
            raise InvalidInput(f'partition_by: column "{name}" is {kind}; use text, integers or dates', column=name)
        texts = pc.cast(table.column(name), pa.string())
        values = pc.unique(texts)
        folders = [f"{_escape(name)}={MISSING if value is None else _escape(value)}" for value in values.to_pylist()]
        levels.append(pc.take(pa.array(folders, pa.string()), pc.index_in(texts, values)))
    return pc.binary_join_element_wise(*levels, "/")


def find_written_schemas(folder: str, paths: Iterable[str]) -> dict[str, pa.Schema]:
    """The schema that `write_file` stored for each relative path, if any. Each run may have its own subfolder."""

    @functools.cache
    def read_schema(*names: str) -> pa.Schema | None:
        entry = file_system.describe(uris.join(folder, *names, SCHEMA_FILE))
        if entry is not None and entry.kind == "file" and not entry.is_link:
            with contextlib.suppress(pa.ArrowException, OSError), file_system.open_read(entry.uri) as file:
                return pa.ipc.read_schema(pa.py_buffer(file.read()))
        return None

    schemas = {}
    for path in paths:
        names = path.split("/")[:-1]
        for depth, name in enumerate(names):
            if "=" in name and (schema := read_schema(*names[:depth])) is not None:
                schemas[path] = schema
                break
    return schemas


def _escape(text: str) -> str:
    return ESCAPED.sub(lambda found: f"%{ord(found[0]):02X}", text)
