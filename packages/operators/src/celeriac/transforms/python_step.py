"""A Python step as part of a model's preparation."""

from __future__ import annotations

import base64
import functools
from collections.abc import Sequence
from typing import Any

import pyarrow as pa

from ..dataframes.frame_notes import Notes, replace_type
from ..environments.placement import AnyProgram, open_program, prepare_step, restore_libraries
from ..errors import InvalidInput, OperatorError
from ..tabular.columns import is_list, is_numeric, logical_type, normalised, require, with_columns
from ..tabular.lists import read_lists
from .base import Need, Transform, merged

UNSERVABLE_TYPE = "a request cannot carry the type"


class PythonStep(Transform):
    """The state holds all that the step needs, so a model does not depend on the DAG or its bundle.

    source, requirements, versions   The code, and the environment that it ran in.
    seal                             The libraries that the code imports. Earlier releases lack it.
    fitted                           The pickled state as base64. Null for a row-wise step.
    ports, target                    The names of the input and the output, and the column that the code never sees.
    given, returned                  Tables without rows, for the columns that went in and came out in training.
    makes, reads, fault              See `steps.probing`. Each `blank` is encoded like those tables.
    """

    kind = "python"
    changed: Sequence[str] = ()  # Once the code is loaded, these describe the libraries that differ from the seal.

    @property
    def columns(self) -> list[str]:
        return [read["name"] for read in self.state["reads"]]

    @property
    def outputs(self) -> list[str]:
        return list(self.state["makes"])

    def load(self) -> None:
        self._program  # noqa: B018

    def close(self) -> None:
        if "_program" in vars(self):
            vars(self).pop("_program").close()

    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        given = self._select_inputs(table, serving)
        try:
            output = self._program.call("transform", given, self.state["ports"])
        except OperatorError as error:
            if not serving or type(error) is not OperatorError or error.code != OperatorError.code:
                raise
            # The code worked in training, so these rows are what it cannot take.
            refusal = InvalidInput(error.message)
            refusal.user_traceback = error.user_traceback
            raise refusal from None
        return self._complete(output, table, given, serving)

    def apply_noted(self, table: pa.Table, notes: Notes) -> tuple[pa.Table, Notes]:
        """As `apply`, for the rows that `notes` describe. The types of training take precedence over theirs."""
        trained = self.state["source"].get("frames")
        if trained is None:
            return self.apply(table), {}
        columns, cells = dict(notes["columns"]), dict(notes.get("cells", {}))
        for name, note in trained.get("columns", {}).items():
            own = columns.get(name, {})
            if "dtype" not in own or own["dtype"] != note.get("dtype"):
                columns[name] = replace_type(own, note)
                cells.pop(name, None)
        given, applied = self._select_inputs(table, False), notes | trained | {"columns": columns, "cells": cells}
        (output, made), _ = self._program.call("transform_noted", given, self.state["ports"], applied)
        return self._complete(output, table, given, False), attach_hidden_notes(made, notes, output, given)

    def _complete(self, output: pa.Table, table: pa.Table, given: pa.Table, serving: bool) -> pa.Table:
        if output.num_rows != table.num_rows and (serving or self.state["fault"] is None):
            raise InvalidInput(
                f"the Python step returned {output.num_rows} rows for {table.num_rows}; it must keep them"
            )
        # pandas cannot tell the type of a column without values.
        empty = {
            field.name: pa.nulls(output.num_rows, field.type)
            for field in self._returned
            if field.name in output.column_names and output[field.name].null_count == output.num_rows
        }
        # A column that the code gets only as a blank must not pass for data.
        blanks = set(given.column_names).difference(table.column_names, self.outputs)
        output = with_columns(output, empty)
        return attach_hidden(output.drop_columns(list(blanks.intersection(output.column_names))), table, given)

    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        return self.requires_unlabelled(needed, None)

    def requires_unlabelled(self, needed: dict[str, Need], label: str | None) -> dict[str, Need]:
        """The code runs as a whole, so every column that it reads is required, whichever outputs are needed."""
        made, strict = set(self.outputs), {name for name, need in needed.items() if not need["nullable"]}
        needs = [(name, need) for name, need in needed.items() if name not in made and name not in self._read]
        for name, read in self._read.items():
            # It is the label and is only passed on or dropped, or nothing but the label is made of it.
            affected = read.get("affects")
            is_for_label = affected == [label] or (affected == [] and name == label)
            if not is_for_label or label in needed or (name in needed and name not in made):
                nullable = read["takes_nulls"] and strict.isdisjoint(read["nulls"])
                needs.append((name, {"dtype": logical_type(self._given.field(name).type), "nullable": nullable}))
        order = {name: index for index, name in enumerate(self._given.names)}
        return merged(sorted(needs, key=lambda each: order.get(each[0], len(order))))

    def _select_inputs(self, table: pa.Table, serving: bool) -> pa.Table:
        """The columns in the order and the types of training. A request has only doubles, text, booleans and times."""
        absent = set(self._read).difference(table.column_names)
        blanks = {name: self._blanks[name] for name in absent.intersection(self._blanks)} if serving else {}
        require(table, sorted(absent.difference(blanks)))
        table = with_columns(table, {name: pa.repeat(cell, table.num_rows) for name, cell in blanks.items()})
        present = set(table.column_names)
        fields = [field for field in self._given if field.name in present]
        restored = {field.name: restore_type(table[field.name], field.type) for field in fields}
        return pa.table(restored) if restored else table.select([])

    @functools.cached_property
    def _program(self) -> AnyProgram:
        state = self.state
        environment = prepare_step(state["requirements"], state["versions"]) if state["requirements"] else None
        if "seal" in state:
            environment, self.changed = restore_libraries(environment, state["requirements"], state["seal"])
        return open_program(environment, state["source"], state["fitted"] and base64.b64decode(state["fitted"]))

    @functools.cached_property
    def _read(self) -> dict[str, dict[str, Any]]:
        return {read["name"]: read for read in self.state["reads"]}

    @functools.cached_property
    def _blanks(self) -> dict[str, pa.Scalar]:
        return {name: _decode(read["blank"])[name][0] for name, read in self._read.items() if "blank" in read}

    @functools.cached_property
    def _given(self) -> pa.Schema:
        return _decode(self.state["given"]).schema

    @functools.cached_property
    def _returned(self) -> pa.Schema:
        return _decode(self.state["returned"]).schema


def attach_hidden(output: pa.Table, table: pa.Table, given: pa.Table) -> pa.Table:
    """Adds the columns of `table` that the code was not given, such as the label."""
    seen = {*given.column_names, *output.column_names}
    hidden = {name: table[name] for name in table.column_names if name not in seen}
    if hidden and output.num_rows != table.num_rows:
        raise InvalidInput(
            f'the step returned {output.num_rows} rows for {table.num_rows}, so "{next(iter(hidden))}" no longer fits '
            "them; filter rows in another step"
        )
    return normalised(with_columns(output, hidden))


def attach_hidden_notes(made: Notes, notes: Notes, output: pa.Table, given: pa.Table) -> Notes:
    """Adds the `notes` on the columns that `attach_hidden` adds."""
    seen = {*given.column_names, *output.column_names}
    columns = {name: note for name, note in notes["columns"].items() if name not in seen}
    cells = {name: each for name, each in notes.get("cells", {}).items() if name in columns}
    return {**made, "columns": made["columns"] | columns, "cells": made["cells"] | cells}


def encode_table(table: pa.Table) -> str:
    sink = pa.BufferOutputStream()
    with pa.ipc.new_stream(sink, table.schema) as writer:
        writer.write_table(table)
    return base64.b64encode(sink.getvalue()).decode()


def _decode(text: str) -> pa.Table:
    return pa.ipc.open_stream(base64.b64decode(text)).read_all()


def restore_type(column: pa.ChunkedArray, kind: pa.DataType) -> pa.ChunkedArray | pa.Array:
    """A value that the type cannot hold, such as 1.5 in a column of integers, is passed as it is."""
    kind = kind.value_type if pa.types.is_dictionary(kind) else kind
    if column.type == kind:
        return column
    if column.null_count == len(column):
        return pa.nulls(len(column), kind)
    if is_list(kind):
        return read_lists(column, kind) or column
    is_number = all(is_numeric(each) and not pa.types.is_boolean(each) for each in (column.type, kind))
    if not is_number and logical_type(column.type) != logical_type(kind):
        return column
    try:
        return column.cast(kind)
    except (pa.ArrowInvalid, pa.ArrowNotImplementedError):
        return column
