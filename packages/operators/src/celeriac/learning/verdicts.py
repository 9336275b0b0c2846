"""Warns of labels and features that make a model doubtful. It never drops a column or merges classes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import read_transform
from ..context import Context
from ..context.optional_checks import skip_on_error
from ..context.review import CHECKED, FAILED, LEAKS, SAMPLED
from ..data.files.doubts import show
from ..errors import ArtifactNotFound
from ..evaluation.baseline import warn_of_many_classes
from ..tabular.columns import count_labels, is_text
from .column_origins import count_missing, find_label_sources, locate_unencoded, name_sources
from .far_values import find_far_values
from .leaks import SAMPLE_ROWS, find_leaking_pair, find_leaks

SHOWN = 5
MOST_COLUMNS = 50
BY_CHANCE = 0.01
Places = list[tuple[TableArtifact, list[str]]]


@skip_on_error("the search for leaks")
def judge_training(
    ctx: Context, features: Sequence[str], *, is_regression: bool, labelled: tuple[TableArtifact, str] | None = None
) -> None:
    """Checks the label and the features of a table. `labelled` defaults to input 0 and y_col."""
    if ctx.skips_verdicts:
        return
    ctx.review.checks[LEAKS] = FAILED
    table, target = labelled or (ctx.table(0), ctx.params["y_col"])
    names = [name for name in dict.fromkeys(features) if name != target]
    try:
        sources, places = find_label_sources(table, names, target), locate_unencoded(table, names, target)
        _judge_places(ctx, table, target, places, sources, is_regression)
    except ArtifactNotFound:  # Retention has deleted a table of an earlier run.
        with suppress(ArtifactNotFound):
            _judge_places(ctx, table, target, [(table, names)], [], is_regression)


def _judge_places(
    ctx: Context, given: TableArtifact, target: str, places: Places, sources: list[str], is_regression: bool
) -> None:
    for table in (given, places[-1][0]):
        if is_text(table.schema.field(target).type):
            warn_of_similar_labels(ctx, count_labels(table.read([target]).column(0)), target)
            break
    _warn_of_far_values(ctx, given, places[-1][0], [*([target] if is_regression else []), *places[-1][1]])
    alone: list[str] = []
    state = SAMPLED if given.rows > SAMPLE_ROWS else CHECKED
    for table, names in places:
        if (found := find_leaks(table, names, target, is_regression=is_regression)) is None:
            state = "too few rows"
        elif found:
            alone += [name for name in name_sources(table, found) if name not in (*sources, *alone)]
    findings = [f"The label {show(target)} was computed from {_list(sources)}."] if sources else []
    if alone:
        verb = "alone predicts" if len(alone) == 1 else "each predict"
        findings.append(f"{_list(alone)} {verb} {show(target)} almost perfectly.")
    columns = [*sources, *alone]
    if not columns and (columns := find_leaking_pair(*places[-1], target, is_regression=is_regression)):
        findings.append(f"{show(columns[0])} and {show(columns[1])} together give {show(target)} almost exactly.")
    ctx.review.checks[LEAKS] = state
    if columns:
        asked, them = ("Is this column", "it") if len(columns) == 1 else ("Are these columns", "them")
        advice = f"{asked} known at prediction time? If not, leave {them} out of the features."
        ctx.warn("leaking_feature", " ".join([*findings, advice]), columns=columns[:MOST_COLUMNS])


@skip_on_error("the search for far values")
def _warn_of_far_values(ctx: Context, given: TableArtifact, raw: TableArtifact, names: Sequence[str]) -> None:
    later = map(read_transform, given.transforms[len(raw.transforms) :])
    handled = [token for step in later if step.kind == "fill_missing" for token in step.state["tokens"]]
    if not (found := list(find_far_values(raw, names, handled))):
        return
    first, columns = found[0], [each.column for each in found]
    flags = " ".join(f"--null-tokens={value:.15g}" for value in dict.fromkeys(each.value for each in found))
    ctx.warn(
        "far_value",
        f"{show(first.column)} is {first.value:.15g} in {first.share:.1%} of its rows, and otherwise between "
        f"{first.least:g} and {first.greatest:g}. "
        + (f"The same goes for {_list(columns[1:])}. " if len(found) > 1 else "")
        + f"The model takes that for a real number. If it means a missing value, read the file with {flags} "
        "(null_tokens), once for each way that the file spells it.",
        columns=columns[:MOST_COLUMNS],
    )


@skip_on_error("the search for similar labels")
def warn_of_similar_labels(ctx: Context, counts: Mapping[Any, int], target: str | None = None) -> None:
    """Single letters may differ by case on purpose, as they do in handwriting."""
    warn_of_many_classes(ctx, counts, target := target or ctx.params["y_col"])
    groups: dict[str, list[str]] = {}
    for label, rows in sorted(counts.items(), key=lambda each: (-each[1], each[0])):
        if isinstance(label, str):
            bare = label.strip()
            groups.setdefault(bare.casefold() if len(bare) > 1 else bare, []).append(f"{show(label)} ({rows})")
    if similar := [" and ".join(group[:SHOWN]) for group in groups.values() if len(group) > 1]:
        ctx.warn(
            "similar_labels",
            f"Column {show(target)} has labels that differ only by case or padding: "
            f"{'; '.join(similar[:SHOWN])}. They count as separate classes. If they mean the same, spell them alike.",
        )


@skip_on_error("the search for missing features")
def warn_of_missing_features(ctx: Context, inputs: Sequence[str], model: Mapping[str, Any]) -> None:
    """Looks for inputs that no row at input 0 has. It reads no rows."""
    table = ctx.table(0)
    empty = [name for name, share in _measure_gaps(table, inputs).items() if share == 1]
    warn_of_empty_inputs(ctx, empty, table.rows, model)


@skip_on_error("the search for missing features")
def warn_of_empty_inputs(ctx: Context, empty: Sequence[str], rows: int, model: Mapping[str, Any]) -> None:
    """Names the `empty` inputs, unless their gaps in training explain that no row has them."""
    if not empty or rows < 2:
        return
    # A deployment outlives its training table, but keeps histograms whose last share is that of the missing values.
    usual = {each["name"]: each["shares"][-1] for each in model.get("input_histograms") or ()}
    if model.get("fitted_on"):
        with suppress(ArtifactNotFound):
            usual |= _measure_gaps(TableArtifact(model["fitted_on"]), [each["name"] for each in model["features"]])
    if names := [name for name in empty if usual.get(name, 0) ** rows < BY_CHANCE]:
        ctx.warn(
            "feature_missing",
            f"The model relies on features that are missing in all {rows} rows: {_list(names)}. "
            "Check the source or the join that supplies them.",
        )


def _measure_gaps(table: TableArtifact, names: Sequence[str]) -> dict[str, float]:
    """The share of missing values that each column had before it was filled or encoded."""
    places, shares = [(table, list(names))], dict[str, float]()
    if table.transforms:
        with suppress(ArtifactNotFound):
            places += locate_unencoded(table, names)
    for place, columns in places:
        missing = count_missing(place)
        for name in columns:
            shares[name] = max(shares.get(name, 0.0), missing.get(name, 0) / max(place.rows, 1))
    return shares


def _list(names: Sequence[str]) -> str:
    return ", ".join(map(show, names[:SHOWN])) + (f" and {len(names) - SHOWN} more" if len(names) > SHOWN else "")
