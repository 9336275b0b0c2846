"""Opens a step's inputs and packs its outputs, in the process that runs its code.

`python_operator.ports` is the other half, which reads and writes the store. Only plain values, Arrow tables and local
paths travel between the two, because they may have different packages.
"""

from __future__ import annotations

import os
import secrets
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

import pyarrow as pa

from ..dataframes.containers import build_container, pack_container
from ..dataframes.frame_notes import drop_rows
from ..dataframes.frame_packing import Packed
from ..dataframes.frames import describe_value
from ..errors import InvalidInput
from ..storage.folders import Unstorable, list_entries
from .models import Model, ModelPort
from .modules import UserModules
from .objects import Pickled, load_object, pack_object
from .reports import Report, from_report, to_report
from .source import Source


class TableInput(NamedTuple):
    port: str
    packed: Packed
    container: str  # The `as` of the port.


@dataclass
class Scope:
    """What the ports of one call share."""

    source: Source
    modules: UserModules
    function: Any
    is_pandas: bool
    models: dict[str, Any] = field(default_factory=dict)  # The returned ones, until `Program.visit_model`.
    tables: list[Packed] = field(default_factory=list)  # The input tables without their rows.

    def create_path(self) -> Path:
        """An unused path, which is deleted when the program closes."""
        return self.modules.folder.parent / f"port-{secrets.token_hex(8)}"


def open_input(sent: Any, scope: Scope) -> Any:
    if type(sent) in OPENERS:
        return OPENERS[type(sent)](sent, scope)
    return Model(sent, is_pandas=scope.is_pandas) if callable(sent) else sent


def _open_table(sent: TableInput, scope: Scope) -> Any:
    table, notes = sent.packed
    scope.tables.append(Packed(pa.Table.from_batches([], table.schema), drop_rows(notes)))
    try:
        return build_container(table, notes, sent.container)
    except InvalidInput as problem:
        raise InvalidInput(f'in the input "{sent.port}", {problem.message}') from None


def _pack_files(value: object, port: str, scope: Scope) -> Path:
    if not isinstance(value, (str, os.PathLike)) or value == "":
        raise Unstorable(f"it is {describe_value(value)}; return the pathlib.Path of a file or a folder")
    path = Path(value).resolve() if Path(value).name == ".." else Path(value).absolute()
    list_entries(path)
    return path


OPENERS: dict[type, Callable[[Any, Scope], Any]] = {
    TableInput: _open_table,
    ModelPort: lambda sent, scope: Model(*sent, is_pandas=scope.is_pandas),
    Report: lambda sent, scope: from_report(sent, is_pandas=scope.is_pandas),
    Pickled: lambda sent, scope: load_object(sent),
}

PACKERS: dict[str, Callable[[Any, str, Scope], Any]] = {
    "Table": lambda value, port, scope: pack_container(value, port, scope.tables, is_pandas=scope.is_pandas),
    "Report": lambda value, port, scope: to_report(value, port),
    "Model": lambda value, port, scope: scope.models.update({port: value}),
    "Files": _pack_files,
    "Object": lambda value, port, scope: pack_object(value, port, scope.create_path(), scope.modules),
}
