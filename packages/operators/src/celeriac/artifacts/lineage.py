"""Where the rows of a table come from, and which fitted steps have seen them.

Rows carry no ids, so lineage reasons about whole sets of rows: a filtered table lies within its input, and an appended
table holds its inputs. Two sets count as overlapping only if that follows from these relations. Sets are named by
content hashes, so a cache hit or a rerun gives the same names.

A view and a file of the same rows have different hashes. So a table that could be either is also named by its `recipe`,
which covers its input and its step.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable, Sequence
from typing import Any, Literal, TypedDict

from ..runtime.compat import NotRequired, zip

Sidecar = dict[str, Any]

# Bounds the sidecar of a very long chain of operators.
MOST_STEPS = 100


class Draw(TypedDict):
    """A random split of the set `of`."""

    of: str
    seed: int
    by: str | None  # The column that it is stratified by.
    group: str | None
    keeps_copies: NotRequired[bool]


class Rows(TypedDict):
    """A set of rows. Both lists start with its own name."""

    within: list[str]  # Sets that contain all of these rows.
    holds: list[str]  # Sets whose rows are all among these.
    draw: NotRequired[Draw]


class Step(TypedDict):
    """An operator that learnt from the `rows` of a table or from their labels too, or that repeated rows."""

    operator: str
    kind: Literal["rows", "labels", "model", "repeats"]
    rows: Rows
    columns: NotRequired[list[str]]  # Of a Python operator: the columns that its code seems to learn from.
    is_own_code: NotRequired[bool]  # Such a trainer may have held some of the rows out.
    folds_by: NotRequired[dict[str, str | None]]  # Of a parameter search: {"group": column} or {"time": column}.


def rows_of(table: Sidecar) -> Rows:
    """The set of rows of a table. Resolved on reading, because hash and row count are unknown before the write."""
    recorded = table.get("lineage", {})
    parents = recorded.get("parents", [])
    if not parents:
        # Two reads of one file give the same rows, whichever columns they take.
        source = table.get("source")
        uri = source.get("uri") if isinstance(source, dict) else None
        name = _name(uri or table.get("data_hash"), table.get("rows"))
        return {"within": [name], "holds": [name]}
    sets: list[Rows] = [parent["rows"] for parent in parents]
    contents = [table.get("data_hash")]
    if "recipe" in recorded:
        contents.insert(0, recorded["recipe"])
    names = [_name([each["within"][0] for each in sets], content) for content in contents]
    within = [*names, *(other for other in sets[0]["within"] if all(other in each["within"] for each in sets))]
    if not recorded.get("resampled") and (_keeps_all(table) or _adds_rows(table)):
        if len(sets) == 1:
            return sets[0]
        return {"within": within, "holds": _distinct([*names, *(other for each in sets for other in each["holds"])])}
    return {"within": within, "holds": names, **({"draw": recorded["draw"]} if "draw" in recorded else {})}


def extend_recipe(table: Sidecar, step: Any) -> str:
    """The `recipe` of what a row-wise step, given as JSON, makes of the table."""
    return _name(table.get("lineage", {}).get("recipe") or table.get("data_hash"), step)


def steps_of(artifact: Sidecar) -> list[Step]:
    """The steps that went into a table, a transform or a model, oldest first."""
    recorded = artifact.get("lineage", {})
    steps = recorded.get("steps", [])
    if artifact.get("type") == "Table" and _repeats_rows(artifact):
        return [*steps, {"operator": recorded["operator"], "kind": "repeats", "rows": rows_of(artifact)}]
    return steps


def overlap(a: Rows, b: Rows) -> bool:
    """Whether two sets are known to have rows in common."""
    if not set(a["holds"]).isdisjoint([*b["within"], *b["holds"]]) or not set(b["holds"]).isdisjoint(a["within"]):
        return True
    first, second = a.get("draw"), b.get("draw")
    return first is not None and second is not None and first["of"] == second["of"] and first != second


def is_held_out(table: Sidecar, model: Sidecar) -> bool:
    """Whether the table and the model's training rows were cut from the same table."""
    trained = [step["rows"]["within"] for step in steps_of(model) if step["kind"] == "model"]
    return any(not set(rows_of(table)["within"][1:]).isdisjoint(within) for within in trained)


def table_lineage(operator: str, tables: Sequence[Sidecar], names: Sequence[str], steps: list[Step]) -> Sidecar:
    """The lineage of a table with the columns `names` that an operator makes of `tables`."""
    if not tables:
        return {"steps": steps}
    # The rows come from the inputs that give the most columns. Any other input is a lookup table.
    wanted = set(names)
    shared = [len(wanted.intersection(_columns(table))) for table in tables]
    main = [table for table, count in zip(tables, shared, strict=True) if count == max(shared)]
    return {
        "operator": operator,
        "parents": [{"rows": rows_of(table), "count": table["rows"]} for table in main],
        "same_columns": all(wanted == set(_columns(table)) for table in tables),
        "steps": steps,
    }


def merge_steps(steps: Iterable[Step]) -> list[Step]:
    """The steps without duplicates. If there are too many, those that have seen no labels are dropped first."""
    distinct = list({json.dumps(step, sort_keys=True): step for step in steps}.values())
    if len(distinct) > MOST_STEPS:
        distinct = [step for step in distinct if step["kind"] != "rows" or "columns" in step][-MOST_STEPS:]
    return distinct


def _keeps_all(table: Sidecar) -> bool:
    return table["rows"] == sum(parent["count"] for parent in table["lineage"]["parents"])


def _adds_rows(table: Sidecar) -> bool:
    """More rows with the same columns: oversampling, whichever operator did it."""
    recorded = table["lineage"]
    return recorded["same_columns"] and table["rows"] > sum(parent["count"] for parent in recorded["parents"])


def _repeats_rows(table: Sidecar) -> bool:
    recorded = table.get("lineage", {})
    if not (parents := recorded.get("parents")):
        return False
    if recorded.get("resampled") or _adds_rows(table):
        return True
    sets = [parent["rows"] for parent in parents if parent["count"]]
    return _keeps_all(table) and any(overlap(a, b) for index, a in enumerate(sets) for b in sets[:index])


def _columns(table: Sidecar) -> list[str]:
    return [column["name"] for column in table["columns"]]


def _distinct(names: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(names))


def _name(*parts: Any) -> str:
    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:16]
