"""Reads a Python step's inputs from the store, and writes its outputs. `steps.port_values` is the other half."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from ..artifacts import reports
from ..context import Context
from ..dataframes import frame_notes
from ..dataframes.frame_packing import Packed
from ..environments.placement import AnyProgram
from ..steps.port_values import TableInput
from ..steps.reports import Report
from ..steps.source import Source
from .file_ports import read_files, read_object, write_files, write_object
from .frame_inputs import choose_notes
from .model_input import open_model_port

Port = dict[str, Any]


class RunningStep(NamedTuple):
    ctx: Context
    source: Source
    program: AnyProgram
    versions: dict[str, str]  # What its requirements resolved to.


def read_input(ctx: Context, port: Port, source: Source) -> Any:
    return READERS[port["type"]](ctx, port, source) if ctx.has_input(port["index"]) else None


def _read_table(ctx: Context, port: Port, source: Source) -> TableInput:
    index = port["index"]
    table = ctx.table(index).read(ctx.table(index).schema.names)
    return TableInput(port["name"], Packed(table, choose_notes(ctx, index, table, source)), port.get("as", "pandas"))


def _read_report(ctx: Context, port: Port, source: Source) -> Report:
    report = ctx.report_input(port["index"])
    for name in report.get("left_out", []):
        reason = "is too large or is not plain data; return it as a table, or convert it"
        ctx.warn("report_entry_left_out", f'the input "{port["name"]}" lacks "{name}", which {reason}')
    return Report(report["metrics"], report.get("entries"))


def _write_table(step: RunningStep, port: Port, packed: Packed) -> None:
    ctx = step.ctx
    facts = frame_notes.write_notes(ctx.outputs.place(str(port["index"])), packed.notes)
    ctx.write_table(port["index"], packed.table, facts=facts | {"transforms": []})
    first = next(each for each in ctx.ports("outputs") if each["type"] == "Table")
    ctx.metric("rows" if port == first else f"{port['name']}_rows", packed.table.num_rows)


def _write_model(step: RunningStep, port: Port, _: None) -> None:
    from .model_output import write_model  # It imports scikit-learn, which other steps need not have.

    write_model(step.ctx, port, step.program, step.source, step.versions)


def _write_report(step: RunningStep, port: Port, report: Report) -> None:
    texts = [[name, value] for name, value in report.figures.items() if isinstance(value, str)]
    metrics = {name: value for name, value in report.figures.items() if not isinstance(value, str)}
    charts = [reports.table("values", "Other values", ["name", "value"], texts)] if texts else []
    step.ctx.write_report(port["index"], metrics, charts, entries=report.entries, left_out=report.left_out)


READERS: dict[str, Callable[[Context, Port, Source], Any]] = {
    "Table": _read_table,
    "Model": lambda ctx, port, source: open_model_port(ctx, port["index"]),
    "Report": _read_report,
    "Files": lambda ctx, port, source: read_files(ctx, port),
    "Object": lambda ctx, port, source: read_object(ctx, port),
}

WRITERS: dict[str, Callable[[RunningStep, Port, Any], None]] = {
    "Table": _write_table,
    "Model": _write_model,
    "Report": _write_report,
    "Files": lambda step, port, path: write_files(step.ctx, port, path),
    "Object": lambda step, port, pickled: write_object(step.ctx, port, pickled),
}
