"""The inputs of an imported model. What was given counts first, then MLflow's signature, the model, and the sample."""

from __future__ import annotations

import datetime
from dataclasses import replace
from typing import NamedTuple

import pyarrow as pa

from ...artifacts.long_integers import integer_type
from ...artifacts.model_signature import arrow_type, describe_type, input_type, spec_type
from ...errors import InvalidInput, did_you_mean
from ...imported.input_columns import Column
from ...imported.predictor import Predictor
from ...runtime.compat import zip
from ...tabular.columns import is_list, logical_type
from ...tabular.lists import read_lists
from ..declared_inputs import Declared

_TRIAL_VALUES = {"number": 1.0, "integer": 1, "string": "a", "boolean": True, "datetime": datetime.datetime(2000, 1, 1)}


class Inputs(NamedTuple):
    columns: list[Column]  # What a request brings, each with its type.
    features: list[str]  # Those of them that the model reads, in its order.
    maybe_integers: list[str]  # Numbers that were integers in the training, for all that is known.


def given_column(text: str) -> Column:
    """Reads `name` or `name:type`. A name may have colons of its own."""
    name, _, kind = text.rpartition(":")
    return Column(name, kind) if name and kind in _TRIAL_VALUES else Column(text)


def find_inputs(
    predictor: Predictor, given: list[Column], sample: pa.Table | None, rules: Declared | None = None
) -> Inputs:
    sampled = [] if sample is None else [Column(field.name, _type_of(field.type)) for field in sample.schema]
    offered = given or predictor.declared or sampled
    if not predictor.columns:
        if not offered:
            raise InvalidInput("the model does not say which columns it takes; give them (--sample or --input)")
        predictor = replace(predictor, columns=offered)
    if predictor.is_named:
        features = _spelt_as(predictor.columns, [*given, *predictor.declared, *sampled])
    else:
        features = _by_position(predictor, offered or predictor.columns)
    declared = [column.name for column in predictor.declared]
    names = declared if set(features) <= set(declared) else features
    for column in given:
        if column.name not in names:
            hint = did_you_mean(column.name, names) or f"; write NAME or NAME:{'|'.join(_TRIAL_VALUES)}"
            raise InvalidInput(f'the model has no input "{column.name}"{hint}')
    own = {name: replace(column, name=name) for name, column in zip(features, predictor.columns, strict=True)}
    types = {each.name: each.type for each in (*sampled, *own.values(), *predictor.declared, *given) if each.type}
    # Only a type that the user gave rules out fractions. Other integers are candidates for `find_integer_inputs`.
    fixed = {column.name for column in given if column.type}
    for name, rule in (rules or {}).items() if predictor.stored is None else ():
        if "list<" not in types.get(name, "") and (rule.get("list") or "type" in rule):
            types[name] = spec_type({"type": "number", **rule})
            types[name] += f"[{rule['list']}]" if type(rule.get("list")) is int else ""
            fixed.add(name)
    whole = {each.name for each in predictor.declared if each.type == "integer"}
    types |= dict.fromkeys(whole - fixed, "number")
    if sample is not None:
        whole |= {field.name for field in sample.schema if pa.types.is_integer(field.type)}
    elif predictor.integer_categories:
        whole |= set(features) - types.keys()
    columns = [replace(own.get(name, Column(name)), type=types.get(name, "number")) for name in names]
    candidates = [c.name for c in columns if c.type == "number" and c.name in whole and c.name not in fixed]
    return Inputs(columns, features, candidates)


def _spelt_as(columns: list[Column], known: list[Column]) -> list[str]:
    """LightGBM stores names with underscores for blanks; requests should use those of the data."""
    spellings = {each.name.replace(" ", "_"): each.name for each in known} | {each.name: each.name for each in known}
    return [spellings.get(column.name, column.name) for column in columns]


def _by_position(predictor: Predictor, offered: list[Column]) -> list[str]:
    names = list(dict.fromkeys(column.name for column in offered))
    if len(names) != len(predictor.columns):
        raise InvalidInput(
            f"the model takes {len(predictor.columns)} columns without names, but {len(names)} are offered; "
            "name each of its inputs, in the order of the training (--input)"
        )
    return names


def typed_rows(sample: pa.Table, columns: list[Column]) -> pa.Table:
    """The sample as requests would bring it."""
    typed = {}
    for column in columns:
        if column.name not in sample.column_names:
            hint = did_you_mean(column.name, set(sample.column_names) - {each.name for each in columns})
            raise InvalidInput(f'the sample has no column "{column.name}", which the model needs{hint}')
        values = sample.column(column.name)
        if is_list(kind := arrow_type(column.type)) and (values := read_lists(values, kind)) is None:
            raise InvalidInput(f'the column "{column.name}" of the sample is not a {column.type}, or its JSON text')
        long_type = integer_type(column.categories) if column.type in ("number", "integer") else None
        try:
            typed[column.name] = values.cast(long_type or kind, safe=False)
        except (pa.ArrowInvalid, pa.ArrowNotImplementedError):
            raise InvalidInput(
                f'the column "{column.name}" of the sample is a {_type_of(values.type)}, not a {column.type}'
            ) from None
    return pa.table(typed)


def trial_row(columns: list[Column]) -> pa.Table:
    """A made-up row, for a model that comes without a sample."""
    values = {each.name: [each.categories[0] if each.categories else _make_up(each.type)] for each in columns}
    arrays = {each.name: pa.array(values[each.name], integer_type(each.categories)) for each in columns}
    return typed_rows(pa.table(arrays), columns)


def _make_up(kind: str) -> object:
    spec = describe_type(kind)
    return [_TRIAL_VALUES[spec["type"]]] * spec["list"] if "list" in spec else _TRIAL_VALUES[kind]


def _type_of(kind: pa.DataType) -> str:
    return str(kind) if is_list(kind) else input_type(logical_type(kind))
