"""Carries the pandas types and the UTC marks of columns through operators. An index is never carried."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from ..dataframes import frame_notes
from ..dataframes.frame_notes import Note, Sidecar, drop_place, mark_lost, merge_notes
from ..manifests.registry import find_traits
from ..tabular.utc_marks import describe_marks, has_marks, was_converted

if TYPE_CHECKING:
    from ..transforms import Transform


def inherit_notes(
    algo_name: str,
    params: Mapping[str, Any],
    inputs: Sequence[Sidecar],
    transforms: Sequence[Transform],
    names: Sequence[str],
) -> dict[str, Any]:
    """The facts of an output with the columns `names`. A type is kept only where the cells are known to be the same."""
    kind = algo_name.removeprefix("algo_local_")
    if kind == "python":
        return {}
    facts = frame_notes.describe_dropped_index(inputs, kind)
    if not any(frame_notes.read_shared_notes(each)["columns"] for each in inputs):
        return facts
    found: dict[str, list[Note]] = {}
    for sidecar in inputs:
        notes = frame_notes.read_shared_notes(sidecar)["columns"]
        for name in (column["name"] for column in sidecar["columns"]):
            note = drop_place(notes.get(name, {}))
            if kind == "join" and name in found:
                found.setdefault(name + params["suffix"], [note])
            else:
                found.setdefault(name, []).append(note)
    traits = find_traits(algo_name)
    changed = set() if "keeps_cells" in traits else set(names)
    if "only_transforms" in traits and transforms:
        changed = {name for transform in transforms for name in _list_changed(transform)}
    elif kind == "join" and params["how"] in ("right", "full"):
        changed = set(params["keys"])
    former = {new: old for old, new in (params["rename"] or {}).items()} if kind == "select_columns" else {}
    reason = f"it has passed through {kind}"
    merged = {name: merge_notes(found.get(former.get(name, name), [{}]), reason) for name in names}
    kept = {name: mark_lost(note, reason) if name in changed else note for name, note in merged.items()}
    return facts | frame_notes.describe_columns({name: note for name, note in kept.items() if note})


def inherit_marks(
    algo_name: str,
    params: Mapping[str, Any],
    inputs: Sequence[Sidecar],
    transforms: Sequence[Transform],
    names: Sequence[str],
) -> dict[str, Any]:
    """A query or the user's code may move times to another clock under any name, so its times are in doubt."""
    if not any(map(has_marks, inputs)):
        return {}
    kind = algo_name.removeprefix("algo_local_").removeprefix("algo_dc_")
    if kind in ("sql", "python", "command") and not transforms:
        return describe_marks({})
    found: dict[str, set[bool | None]] = {}
    taken, suffix = set[str](), params.get("suffix", "")
    for sidecar in inputs:
        for name in (column["name"] for column in sidecar["columns"] if column["dtype"] == "datetime"):
            is_suffixed = kind == "join" and name in taken and name + suffix in names
            found.setdefault(name + suffix if is_suffixed else name, set()).add(was_converted(sidecar, name))
        taken.update(column["name"] for column in sidecar["columns"])
    for transform in transforms:
        if transform.kind in ("derive", "python"):
            for name in transform.state["makes"] if transform.kind == "python" else _list_changed(transform):
                found.pop(name, None)
    former = {new: old for old, new in (params.get("rename") or {}).items()} if kind == "select_columns" else {}
    marks = {name: found.get(former.get(name, name), set()) for name in names}
    return describe_marks({name: next(iter(each)) for name, each in marks.items() if len(each) == 1})


def _list_changed(transform: Transform) -> list[str]:
    return [spec["name"] for spec in transform.state["columns"]] if transform.kind == "derive" else transform.columns
