"""A chain of transforms as steps over registers.

A row is a list of numbers and a list of texts. Missing is NaN among the numbers (whose inputs are always finite), null
among the texts; booleans are 0 and 1. Each step reads one register and writes one (`to`):

{"op": "round_float32", "at"}                   the nearest float32
{"op": "trim_text", "at"}                       without the white space around it
{"op": "blank_number", "at", "tokens"}          missing, when it is one of the tokens
{"op": "blank_text", "at", "tokens", "spaces"}  the same; `spaces`: also when nothing but white space is there
{"op": "mark_number" | "mark_text", "at", "to"}           1 where it is missing, else 0
{"op": "fill_number" | "fill_text", "at", "value"}        `value` where it is missing
{"op": "encode_number" | "encode_text", "at", "to", "column", "values", "unknown"}
    index in `values`; else `unknown`, where null refuses the row and names the column
{"op": "one_hot", "at", "to", "first", "count"}
    writes `count` registers from `to` on: the i-th is 1 where `at` holds `first` + i, else 0
{"op": "standardize", "at", "to", "mean", "scale"}
{"op": "bin", "at", "to", "edges"}              how many edges are less than the value; missing: len(edges) + 1
{"op": "lookup", "at", "to", "values"}          the value at this index

The transforms' own code decides what is compared with what and what is filled in, so nothing is decided twice: this
module walks the chain once, with the types that a served row has, and writes down what would happen.
"""

from __future__ import annotations

from typing import Any, NamedTuple

import pyarrow as pa

from ..artifacts.plain_model import NotNative
from ..errors import InvalidParams
from ..tabular.columns import is_numeric, is_text, logical_type
from ..transforms import FillMissing, LabelEncode, OneHot, Rename, Standardize, Transform, fill_missing, label_encode
from ..transforms.as_trained import AsTrained
from ..transforms.binning import Binning
from ..transforms.select_features import SelectFeatures
from ..transforms.target_encode import TargetEncode

# The types of `Deployment._to_table`: every number is a float64 there.
_SERVED = {"number": pa.float64(), "string": pa.string(), "boolean": pa.bool_()}


class _Column(NamedTuple):
    type: pa.DataType
    register: int


class _Walk:
    """The columns of a table on its way through the chain, and the steps so far."""

    def __init__(self, inputs: list[dict[str, Any]]) -> None:
        self.columns: dict[str, _Column] = {}
        self.steps: list[dict[str, Any]] = []
        self.count = {"numbers": 0, "texts": 0}
        for spec in inputs:
            if spec["type"] not in _SERVED:
                raise NotNative(f'the input "{spec["name"]}" is a {spec["type"]}')
            if spec.get("long") and spec.get("integer"):
                raise NotNative(f'the input "{spec["name"]}" has categories beyond 2^53')
            self.add(spec["name"], _SERVED[spec["type"]])

    def add(self, name: str, kind: pa.DataType) -> int:
        """A column in a register of its own; replaces a column of this name."""
        family = "texts" if is_text(kind) else "numbers"
        register = self.count[family]
        self.count[family] += 1
        self.columns[name] = _Column(kind, register)
        return register

    def present(self, state: dict[str, Any]) -> list[tuple[dict[str, Any], _Column]]:
        """The columns of a transform that the row has. All are read before any is written, as in `ColumnTransform`."""
        return [(spec, self.columns[spec["name"]]) for spec in state["columns"] if spec["name"] in self.columns]

    def step(self, op: str, at: int, **facts: Any) -> None:
        self.steps.append({"op": op, "at": at, **facts})


def describe_chain(chain: list[Transform], inputs: list[dict[str, Any]], features: list[str]) -> dict[str, Any]:
    """Inputs, registers, steps and features of `scorer.json`. Raises NotNative."""
    walk = _Walk(inputs)
    loads = [walk.columns[spec["name"]].register for spec in inputs]
    for transform in chain:
        describe = _DESCRIBERS.get(type(transform))
        if describe is None:
            raise NotNative(f"the transform {transform.kind} has no native form")
        describe(walk, transform.state)
    read = []
    for name in features:
        column = walk.columns.get(name)
        if column is None or not is_numeric(column.type):
            raise NotNative(f'the feature "{name}" is not a number after the transforms')
        read.append(column.register)
    return {
        "inputs": [{"name": spec["name"], "type": spec["type"]} for spec in inputs],
        "registers": walk.count,
        "loads": loads,
        "steps": walk.steps,
        "features": read,
        "feature_names": features,
    }


def _as_trained(walk: _Walk, state: dict[str, Any]) -> None:
    for spec, column in walk.present(state):
        if spec["as"] == "float32":
            walk.step("round_float32", column.register)
            walk.columns[spec["name"]] = _Column(pa.float32(), column.register)
        elif spec["as"] == "trimmed":
            walk.step("trim_text", column.register)


def _fill_missing(walk: _Walk, state: dict[str, Any]) -> None:
    for spec in state["columns"]:
        name, column = spec["name"], walk.columns.get(spec["name"])
        if column is None:
            continue
        at, family = column.register, "text" if is_text(column.type) else "number"
        known = fill_missing.known_tokens(column.type, state["tokens"])
        if family == "text":
            walk.step("blank_text", at, tokens=known, spaces="empty" in state["match"])
        elif known:
            walk.step("blank_number", at, tokens=[float(token) for token in known])
        if state["indicator"]:  # before the value is filled in; in Python both come from the same column
            walk.step(f"mark_{family}", at, to=walk.add(name + fill_missing.INDICATOR_SUFFIX, pa.int64()))
        if spec["strategy"] == "drop":  # what is missing stays so, and the model refuses the row
            continue
        walk.step(f"fill_{family}", at, value=_filled(name, spec["value"], column.type))
        if pa.types.is_integer(column.type) and isinstance(spec["value"], float) and not spec["value"].is_integer():
            walk.columns[name] = _Column(pa.float64(), at)


def _filled(name: str, value: Any, kind: pa.DataType) -> Any:
    try:
        filled = fill_missing.scalar(name, value, kind).as_py()
    except InvalidParams as problem:  # Python says so at the first row that needs it
        raise NotNative(problem.message) from problem
    return filled if is_text(kind) else float(filled)


def _label_encode(walk: _Walk, state: dict[str, Any]) -> None:
    suffix, refuses = state["suffix"] or "", state["unknown"] == "error"
    for spec, column in walk.present(state):
        if state["inverse"]:
            raise NotNative(f'the column "{spec["name"]}" is decoded from indexes')
        _encode(walk, column, spec, spec["name"] + suffix, None if refuses else state["unknown_code"])


def _encode(walk: _Walk, column: _Column, spec: dict[str, Any], name: str, unknown: int | None) -> int:
    """Makes the column `name` of the indexes in the spec's values, and gives its register."""
    compared, template = label_encode.comparable(pa.chunked_array([], column.type), spec["values"])
    if compared.type != column.type or template.null_count:
        raise NotNative(f'the values of "{spec["name"]}" are compared as text')
    is_label = is_text(column.type)
    values = template.to_pylist() if is_label else [float(value) for value in template.to_pylist()]
    op, to = "encode_text" if is_label else "encode_number", walk.add(name, pa.int64())
    walk.step(op, column.register, to=to, column=spec["name"], values=values, unknown=unknown)
    return to


def _one_hot(walk: _Walk, state: dict[str, Any]) -> None:
    transform, before = OneHot(state), dict(walk.columns)
    _label_encode(walk, transform.encoder.state)
    codes, walk.columns = walk.columns, dict(before)
    for spec in state["columns"]:
        if spec["name"] not in before:
            continue
        if not state["keep_original"]:
            del walk.columns[spec["name"]]
        if made := [walk.add(name, pa.int64()) for name in transform.indicators(spec)]:
            first = int(state["drop_first"])
            walk.step("one_hot", codes[spec["name"]].register, to=made[0], first=first, count=len(made))


def _standardize(walk: _Walk, state: dict[str, Any]) -> None:
    for spec, column in walk.present(state):
        if not is_numeric(column.type):
            raise NotNative(f'the column "{spec["name"]}" to be standardised is {logical_type(column.type)}')
        to = walk.add(spec["name"] + (state["suffix"] or ""), pa.float64())
        walk.step("standardize", column.register, to=to, mean=spec["mean"], scale=spec["scale"])


def _binning(walk: _Walk, state: dict[str, Any]) -> None:
    for spec, column in walk.present(state):
        name = spec["name"] + (state["suffix"] or "")
        if "values" in spec:
            index = _encode(walk, column, spec, name, len(spec["values"]))
        elif is_numeric(column.type):
            index = walk.add(name, pa.int64())
            walk.step("bin", column.register, to=index, edges=spec["edges"])
        else:
            raise NotNative(f'the column "{spec["name"]}" to be binned is {logical_type(column.type)}')
        if state["output"] == "woe":
            walk.step("lookup", index, to=walk.add(name, pa.float64()), values=[each["woe"] for each in spec["bins"]])


def _target_encode(walk: _Walk, state: dict[str, Any]) -> None:
    for spec, column in walk.present(state):
        index = _encode(walk, column, spec, spec["name"], len(spec["values"]))
        del walk.columns[spec["name"]]
        if state["keep_original"]:
            walk.columns[spec["name"]] = column
        for name, means in spec["means"].items():
            if means[-1] != means[-2]:  # An encoding step does not tell missing values from unknown ones.
                raise NotNative(f'missing values of "{spec["name"]}" have a mean of their own; fill them first')
            walk.step("lookup", index, to=walk.add(name, pa.float64()), values=means)


def _select_features(walk: _Walk, state: dict[str, Any]) -> None:
    for spec, _ in walk.present(state):
        if spec["dropped"]:
            del walk.columns[spec["name"]]


def _rename(walk: _Walk, state: dict[str, Any]) -> None:
    # What is renamed takes the place of a column of that name, which was dropped before; see `Rename.apply`.
    kept = {name: column for name, column in walk.columns.items() if name not in state["rename"]}
    renamed = [(new, walk.columns[old]) for old, new in state["rename"].items() if old in walk.columns]
    if len({new for new, _ in renamed}) < len(renamed):
        raise NotNative("two columns are renamed to one name")
    walk.columns = kept | dict(renamed)


_DESCRIBERS = {
    AsTrained: _as_trained,
    FillMissing: _fill_missing,
    LabelEncode: _label_encode,
    OneHot: _one_hot,
    Standardize: _standardize,
    Rename: _rename,
    Binning: _binning,
    TargetEncode: _target_encode,
    SelectFeatures: _select_features,
}
