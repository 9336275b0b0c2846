"""Finds the table, the columns and the label that an object was trained on. Where that is in doubt, it refuses."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Sequence
from typing import Any, NamedTuple

import pyarrow as pa

from ...dataframes.frame_notes import Notes
from ...errors import did_you_mean
from ...runtime.compat import zip
from ...steps.models import DescribedModel, UnusableModel
from ...tabular.columns import is_numeric, logical_type
from .recorded import Recorded, list_coded_positions

NAME_THEM = "Model.from_object(model, features=[…])"
MOVE_IT = "do that inside the model, as in a Pipeline, or in an earlier row-wise operator"
SAMPLE = "sample"


class Offer(NamedTuple):
    """Some rows of a table that the model may have been trained on."""

    name: str
    rows: pa.Table
    notes: Notes
    total_rows: int
    form: str = "frame"  # The form in which the code got it.
    port: int | None = None

    @property
    def columns(self) -> list[str]:
        """Levels of the index are stored as columns too."""
        noted = self.notes.get("columns", {})
        return [name for name in self.rows.column_names if "level" not in noted.get(name, {})]


def choose_offer(offers: Sequence[Offer], given: DescribedModel, recorded: Recorded) -> Offer:
    if not offers:
        return _make_up_rows(given, recorded)
    if wanted := [column.name for column in recorded.columns if recorded.names] or given.features:
        offer = max(offers, key=lambda each: len(set(spell(wanted, each)).intersection(each.columns)))
        if missing := [name for name in spell(wanted, offer) if name not in offer.columns]:
            advice = f"; if the step computes it, {MOVE_IT}, or pass such rows as Model.from_object(model, sample=…)"
            raise UnusableModel(
                f'the model takes the column "{missing[0]}", which "{offer.name}" does not have'
                + did_you_mean(missing[0], set(offer.columns).difference(wanted))
                + ("" if offer.port is None else advice)
            )
        return offer

    def rank(offer: Offer) -> tuple[bool, ...]:
        """The labels may come before the features."""
        is_label = all(_is_label(offer, name, given) for name in offer.columns)
        fits = list_texts(offer, offer.columns, given) if recorded.form == "series" else offer.columns
        return not is_label, len(fits) >= len(recorded.columns), not re.match(r"(y|labels?|targets?)(_|$)", offer.name)

    return max(offers, key=rank)


def find_label_offer(offers: Sequence[Offer], offer: Offer, given: DescribedModel) -> Offer | None:
    """The `y` of a step that takes `X` and `y`."""
    paired = [o for o in offers if o is not offer and len(o.columns) == 1 and o.total_rows == offer.total_rows]
    labelled = [each for each in paired if _is_label(each, each.columns[0], given)]
    return next(iter(labelled or ([] if given.target else paired)), None)


def list_candidates(offer: Offer, given: DescribedModel, recorded: Recorded) -> list[str]:
    """The columns to call the object with, in order."""
    if recorded.names:
        return spell([column.name for column in recorded.columns], offer)
    names = list(given.features or (name for name in offer.columns if name != given.target))
    if recorded.form == "series" and given.features is None:
        names = list_texts(offer, names, given)
        if len(names) != 1:
            found = f'"{offer.name}" has {quote(names) or "none"}'
            raise UnusableModel(f"the model takes one column of text, and {found}; name it with {NAME_THEM}")
    if recorded.columns and len(names) != len(recorded.columns):
        raise UnusableModel(
            f"the model was fitted on {len(recorded.columns)} columns without names, but would get {quote(names)}; "
            f"fit it on a DataFrame, or list its columns in order with {NAME_THEM}"
        )
    return names


def list_texts(offer: Offer, names: list[str], given: DescribedModel) -> list[str]:
    texts = [name for name in names if logical_type(offer.rows[name].type) == "string"]
    return [name for name in texts if not _is_label(offer, name, given)]


def guess_target(offer: Offer, features: list[str], given: DescribedModel) -> str | None:
    """Among the columns that the model does not read, the only one with its classes, or else with numbers."""
    left = [name for name in offer.columns if name not in features]
    left = [name for name in left if _is_label(offer, name, given)] or [
        name for name in left if not hasattr(given.model, "classes_") and _may_be_measured(offer.rows[name])
    ]
    return left[0] if len(left) == 1 else None


def require_trained_types(model: Any, offer: Offer, names: list[str], recorded: Recorded) -> None:
    """An encoder that has learnt "7" ignores the number 7 without an error."""
    coded, noted = list_coded_positions(model) if recorded.names else [], offer.notes.get("columns", {})
    for index, (name, column) in enumerate(zip(names, recorded.columns, strict=False)):
        kind = offer.rows[name].type
        is_category = "categories" in noted.get(name, {}).get("holds", "")
        if index in coded and is_numeric(kind) and not is_category:
            trained = "category"
        elif column.type is not None and (column.type == "string") != (logical_type(kind) == "string"):
            trained = column.type
        else:
            continue
        raise UnusableModel(
            f'the model was fitted on "{name}" as a {trained}, but it is {logical_type(kind)} in "{offer.name}"; '
            f"to convert it, {MOVE_IT}"
        )


def spell(names: Sequence[str], offer: Offer) -> list[str]:
    """LightGBM stores names with underscores for blanks."""
    spellings = {name.replace(" ", "_"): name for name in offer.columns} | {name: name for name in offer.columns}
    return [spellings.get(name, name) for name in names]


def quote(names: Sequence[Any]) -> str:
    return ", ".join(f'"{name}"' for name in names[:10]) + (f" and {len(names) - 10} more" if names[10:] else "")


def _is_label(offer: Offer, name: str, given: DescribedModel) -> bool:
    if given.target is not None:
        return name == given.target
    with contextlib.suppress(TypeError):
        classes = set(given.classes) if given.classes else set(getattr(given.model, "classes_", ()))
        values = set(offer.rows[name].drop_null().to_pylist())
        return bool(values) and values <= classes
    return False


def _may_be_measured(column: pa.ChunkedArray) -> bool:
    """Integers that never repeat are more likely an id."""
    return is_numeric(column.type) and not (pa.types.is_integer(column.type) and len(column.unique()) == len(column))


def _make_up_rows(given: DescribedModel, recorded: Recorded) -> Offer:
    if not recorded.columns:
        raise UnusableModel(
            "the model does not say which columns it takes, and there is no table to try it on; "
            "pass some rows as Model.from_object(model, sample=frame)"
        )
    names = [each.name for each in recorded.columns] if recorded.names or not given.features else given.features
    cells = [each.categories or (["a"] if each.type == "string" else [1.0, 2.0, 3.0]) for each in recorded.columns]
    columns = {name: [*known[:3], *known[:1], *known[:1]][:3] for name, known in zip(names, cells, strict=False)}
    return Offer("made-up rows", pa.table(columns), {}, 0)
