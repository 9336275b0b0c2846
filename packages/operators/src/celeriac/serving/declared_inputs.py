"""Adds to a signature the rules that the author has declared, and the facts of the training that lead to warnings."""

from __future__ import annotations

import zoneinfo
from collections.abc import Collection, Mapping
from typing import Any

import pyarrow as pa

from ..artifacts.tables import TableArtifact
from ..errors import InvalidInput, InvalidParams, did_you_mean
from ..imported.input_columns import type_of
from ..manifests import params as schemas
from ..manifests import registry
from ..tabular.utc_marks import was_converted

# The rules of each input, by its name. The manifest of `deploy` has their schema.
Declared = Mapping[str, Mapping[str, Any]]


def merge_declared(*layers: Declared | None) -> dict[str, dict[str, Any]]:
    """A later layer takes precedence, rule by rule. Raises InvalidParams for a malformed rule."""
    merged: dict[str, dict[str, Any]] = {}
    for layer in filter(None, layers):
        schema = registry.find("algo_local_model_deploy").manifest["params"]["properties"]["inputs"]
        if problem := next(schemas.check(schema, layer, "inputs"), None):
            raise InvalidParams(f"{problem.path}: {problem.message}")
        for name, rules in layer.items():
            merged.setdefault(name, {}).update(rules)
    return merged


def observe_zones(inputs: list[dict[str, Any]], table: TableArtifact | pa.Table, declared: Declared) -> None:
    """Records no zone for times that are in doubt, so no caller is warned of them."""
    marks = table.sidecar if isinstance(table, TableArtifact) else {}
    zones = {field.name: field.type.tz for field in table.schema if pa.types.is_timestamp(field.type)}
    for spec in inputs:
        if spec["type"] == "datetime" and (name := spec["name"]) in zones:
            is_utc = was_converted(marks, name)
            if zones[name] or is_utc is not None:
                spec.setdefault("observed", {})["zone"] = zones[name] or ("UTC" if is_utc else None)
            else:
                refuse_local_zone(name, declared.get(name, {}))


def refuse_local_zone(name: str, rules: Mapping[str, Any]) -> None:
    """Call it for times that may be in UTC or local. Only the zone UTC treats both alike."""
    if (zone := rules.get("zone", "UTC")) != "UTC":
        raise InvalidInput(
            f'the times in "{name}" may be in UTC or in the declared zone {zone}: a file\'s offsets were converted to '
            "UTC, and then a query, code or other rows could have changed the column. Give it its zone there, as with "
            "AT TIME ZONE 'UTC' in SQL or .dt.tz_localize('UTC') in pandas",
            column=name,
        )


def observe_gaps(
    inputs: list[dict[str, Any]], raw: TableArtifact, earlier: Collection[str] = (), *, is_required: bool
) -> None:
    """`is_required` applies to the inputs without gaps. One that takes no null is required anyway.

    The `earlier` inputs had gaps in the serving version's training. Its callers may omit them, so they stay optional.
    """
    nulls = {column["name"]: column.get("nulls") for column in raw.sidecar["columns"]}
    for spec in inputs:
        if spec["nullable"] and (count := nulls.get(spec["name"])) is not None:
            has_gaps = spec.setdefault("observed", {})["missing"] = count > 0 or spec["name"] in earlier
            if is_required and not has_gaps:
                spec["required"] = True


def declare_inputs(signature: dict[str, Any], declared: Declared, *, is_strict: bool) -> None:
    """Raises InvalidParams for a rule that the model cannot follow."""
    specs = {spec["name"]: spec for spec in signature["inputs"]}
    for name, rules in declared.items():
        if name not in specs:
            hint = did_you_mean(name, specs) or f"; it takes {', '.join(list(specs)[:30])}"
            raise InvalidParams(f'inputs: the model has no input "{name}"{hint}')
        if fault := _find_fault(specs[name], rules):
            raise InvalidParams(f"inputs.{name}: {fault}")
        # The model's own type and length stay.
        specs[name] |= {k: v for k, v in rules.items() if k != "type" and not (k == "list" and isinstance(v, bool))}
        if rules.get("type") == "integer":
            specs[name]["integer"] = True
    if is_strict:
        signature["strict"] = True


def _find_fault(spec: dict[str, Any], rules: Mapping[str, Any]) -> str | None:
    kind, length = spec["type"], spec.get("list", False)
    if rules.get("type", kind).replace("integer", "number") != kind:
        return f"the model takes a {kind}; remove type, or convert the column before the training"
    if (rules.get("nullable") or rules.get("required") is False) and not spec["nullable"]:
        return "the model cannot answer without it, or uses other rows to do so; fill its gaps with a learnt value"
    if rules.get("required") is False and rules.get("nullable") is False:
        return "an input that is left out counts as null; remove required or nullable"
    if any(type_of(each) != kind for each in rules.get("categories", ())):
        return f"its categories must be of the type {kind}" + ("; write them in quotes" if kind == "string" else "")
    if ("min" in rules or "max" in rules) and kind != "number":
        return f"only a number has a min or a max, and the model takes a {kind}"
    if "min" in rules and "max" in rules and rules["min"] > rules["max"]:
        return f"min {rules['min']} is above max {rules['max']}"
    if "zone" in rules and not _is_zone(rules["zone"]):
        return f'"{rules["zone"]}" is not a time zone; give a name such as Europe/Berlin or UTC'
    if "zone" in rules and kind != "datetime":
        return f"only a datetime has a zone, and the model takes a {kind}; convert the column when you read it"
    wanted = rules.get("list", length)
    if bool(wanted) != bool(length) or (type(wanted) is type(length) is int and wanted != length):
        taken = "single values" if not length else "lists" if length is True else f"lists of {length}"
        return f"the model takes {taken}; remove list, or train it on such a column"
    return None


def _is_zone(name: str) -> bool:
    """The gateway must know the name too, and these two are only files in the host's database."""
    return name in zoneinfo.available_timezones() - {"localtime", "Factory"}
