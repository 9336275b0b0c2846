"""Follows the columns of a prepared table upstream, to where they still had their own values and names."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ..artifacts.ancestry import load_ancestor, trace_ancestors
from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import read_transform
from ..manifests.registry import find_traits
from ..transforms import Transform
from ..transforms.by_column import ColumnTransform
from ..transforms.pca import Pca

# These kinds of transforms only put a column into a form that a learner takes. All others compute new values.
LOSSLESS = ("label_encode", "standardize", "log_scale", "select_features")
ENCODINGS = (*LOSSLESS, "fill_missing", "one_hot", "target_encode", "binning", "bands", "pca")


def count_missing(table: TableArtifact) -> dict[str, int]:
    return {column["name"]: column.get("nulls", 0) for column in table.sidecar["columns"]}


def locate_unencoded(
    table: TableArtifact, features: Sequence[str], target: str | None = None
) -> list[tuple[TableArtifact, list[str]]]:
    """The tables that have `target` and the features before their encoding, each with its columns, nearest first.

    A split or a filter is crossed only to get behind an encoding. Raises ArtifactNotFound.
    """
    places, best, names = [], table, list(features)
    while len(sources := load_ancestor(table).sources) == 1:
        source, algorithm = sources[0], table.sidecar.get("created_by", {}).get("algo_name", "")
        present, added = set(source.schema.names), table.transforms[len(source.transforms) :]
        if len(added) > 1 or (target is not None and target not in present):
            break
        if not added:
            if "only_selects" not in find_traits(algorithm) or not present.issuperset(names):
                break
            # Copies of a row in both folds would make any id look like a leak.
            best = source if source.rows < table.rows else best
        elif (transform := read_transform(added[0])).kind in ENCODINGS:
            inputs = _list_inputs(transform, names)
            if _changes_label(transform, source, target) or not present.issuperset(inputs) or target in inputs:
                break
            best, names = source, inputs
        else:
            made = _list_computed(transform)
            if made is None or target in made:
                break
            places.append((best, [name for name in names if name in made]))
            names = [name for name in names if name not in made]
        table = source
    return [*places, (best, names)]


def list_raw_inputs(table: TableArtifact, raw: TableArtifact, names: Iterable[str]) -> list[str]:
    """The columns of `raw` that the transforms since then have made the named ones of."""
    for transform in map(read_transform, reversed(table.transforms[len(raw.transforms) :])):
        names = _list_inputs(transform, names)
    return list(names)


def name_sources(table: TableArtifact, names: list[str]) -> list[str]:
    """Replaces a part of a date, or a word of a text, with the column that the user has chosen."""
    for transform in map(read_transform, reversed(table.transforms)):
        if transform.kind in ("date_parts", "tfidf"):
            names = _list_inputs(transform, names)
    return names


def find_label_sources(table: TableArtifact, features: Sequence[str], target: str) -> list[str]:
    """The features that expressions made the label of. Empty if they used any other column too."""
    # A join starts a new chain of transforms, so the chains of the ancestors count too.
    uris = [uri for each in trace_ancestors(table, [target]) for uri in reversed(each.table.transforms)]
    shown, needed, found = {name: name for name in features}, {target}, list[str]()
    for transform in map(read_transform, dict.fromkeys(uris)):
        if transform.kind == "rename":
            former = {new: old for old, new in transform.state["rename"].items()}
            shown = {former.get(name, name): each for name, each in shown.items()}
            needed = {former.get(name, name) for name in needed}
        elif transform.kind in ENCODINGS:
            shown = {name: shown.get(name, name) for name in _list_inputs(transform, shown)}
        elif transform.kind == "derive":
            for spec in reversed(transform.state["columns"]):
                shown.pop(spec["name"], None)  # Upstream, this name stands for other values.
                if spec["name"] in needed:
                    found += [shown[name] for name in spec["inputs"] if name in shown]
                    needed = (needed - {spec["name"]}) | (spec["inputs"].keys() - shown.keys())
    return [] if needed else sorted(set(found))


def _list_inputs(transform: Transform, names: Iterable[str]) -> list[str]:
    if not isinstance(transform, (ColumnTransform, Pca)):
        return list(names)
    return list(transform.requires({name: {"dtype": "float64", "nullable": True} for name in names}))


def _list_computed(transform: Transform) -> set[str] | None:
    """The columns that a transform makes, or None for the user's own code."""
    if transform.kind == "rename":
        return set(transform.state["rename"].values())
    if transform.kind not in ("derive", "cast", "date_parts", "tfidf"):
        return None
    return {name for spec in transform.state["columns"] for name in transform.list_outputs(spec)}


def _changes_label(transform: Transform, source: TableArtifact, target: str | None) -> bool:
    if target is None or transform.kind in LOSSLESS or target not in transform.columns:
        return False
    return transform.kind != "fill_missing" or count_missing(source)[target] > 0
