"""Examines a live object where it was trained: in a step's process, or in the program that registers it."""

from __future__ import annotations

import contextlib
import sys
import warnings
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any, NamedTuple, TypedDict

import numpy as np
import pandas as pd
import pyarrow as pa

from ...dataframes.frame_notes import drop_rows
from ...dataframes.frame_packing import flatten, take_notes
from ...errors import did_you_mean
from ...runtime.compat import NotRequired, zip
from ...steps.models import DescribedModel, UnusableModel
from ...tabular.columns import is_numeric, is_servable
from ..pyfunc.answers import are_close
from ..pyfunc.values import plain
from ..reasons import reason_of
from . import features, trials
from .calling import ONE_COLUMN_FORMS, Layout, ask, build_input, list_rows
from .features import NAME_THEM, Offer, quote
from .recorded import Recorded, find_last_step, name_package, read_params, read_recorded
from .task import Meaning, find_meaning, unwrap_cells

TRIED_ROWS = 200
KEPT_ROWS = 20
MOST_SAMPLE_ROWS = 20_000


class Description(TypedDict):
    algorithm: str
    library: str
    version: str
    layout: Layout
    meaning: Meaning
    target: str | None
    categories: dict[str, list[Any]]
    expected: list[Any]  # The object's own answers to the kept rows.
    inputs: NotRequired[dict[str, dict[str, Any]]]
    strict: NotRequired[bool]
    params: NotRequired[dict[str, Any]]


class Examined(NamedTuple):
    description: Description
    rows: pa.Table  # A few rows of the features, with their types in training.
    offer: Offer
    warnings: dict[str, str]
    loaded: set[str]  # The modules that the trials loaded.


def require_predict(model: Any) -> None:
    if isinstance(model, type):
        raise UnusableModel(f"{model.__name__} is a class; return a fitted instance of it")
    if not callable(getattr(model, "predict", None)):
        found = "None" if model is None else f"a {type(model).__name__}"
        raise UnusableModel(f"the model is {found}, which has no predict; wrap it in a class with predict(frame)")


def examine(given: DescribedModel, inputs: Sequence[Offer]) -> Examined:
    """Raises UnusableModel."""
    model, preloaded = given.model, set(sys.modules)
    with _explaining("the model's inputs cannot be read", "fit it first"):
        recorded = read_recorded(model)
    if given.inputs and not (given.features or recorded.names) and len(given.inputs) == len(recorded.columns):
        given = replace(given, features=_order_inputs(given, inputs))
    known = [name for each in inputs for name in each.columns]
    if given.target is not None and known and given.target not in known and given.sample is None:
        raise UnusableModel(f'no input has the target "{given.target}"{did_you_mean(given.target, known)}')
    offers = [each for each in inputs if len(each.rows)] if given.sample is None else [_read_sample(given.sample)]
    offer = features.choose_offer(offers, given, recorded)
    labels = features.find_label_offer(offers, offer, given)
    # An array or an unnamed Series has a made-up name, which a feature may share.
    if labels and given.target is None and not _is_namesake(labels, offer):
        given = replace(given, target=labels.columns[0])
    names = features.list_candidates(offer, given, recorded)
    features.require_trained_types(model, offer, names, recorded)
    layouts, notices = _list_layouts(offer, names, given, recorded), {}
    rows = offer.rows.take(spread(len(offer.rows), TRIED_ROWS))
    failure = f'predict fails on {quote(names)} of "{offer.name}" in the form "{layouts[0]["form"]}"'
    advice = "say what it takes with Model.from_object(model, features=[…], form=…)"
    if recorded.columns:
        advice = f"if the rows were changed before the fit, {features.MOVE_IT}"
    with _explaining(failure, advice if offer.total_rows else "pass real rows as Model.from_object(model, sample=…)"):
        trial = trials.find_working_layout(model, layouts, rows)
        trials.require_row_wise(
            lambda some: list_rows(ask(model, trial.layout, some)), trial.rows, list_rows(trial.answers)
        )
        layout = trial.layout
        if given.features is None and not recorded.names:
            if not recorded.columns:
                layout["features"] = trials.list_read_columns(model, trial)
            if offer.port is not None and offer.form != "array" and trials.is_positional(model, trial):
                notices["column_order"] = _confirm_order(layout, has_own_port=labels is not None)
        if layout["form"] == "records" and not (given.form or recorded.form):
            notices["guessed_form"] = (
                f"predict fails on a DataFrame, so it gets a dict of {quote(layout['features'])} for each row; "
                'confirm that with Model.from_object(model, form="records"), or name another form'
            )
        for name in list(layout["features"]):
            if name == given.target or (given.features and name not in given.features):
                _blank_column(given, trial, name)
    _require_servable(rows, layout["features"])
    target = given.target or (None if labels else features.guess_target(offer, layout["features"], given))
    truth = labels.rows[labels.columns[0]] if labels else offer.rows[target] if target in offer.columns else None
    meaning = find_meaning(given, trial.answers, [] if truth is None else truth.drop_null().to_pylist())
    last = find_last_step(model)
    if hasattr(last, "fit_predict"):
        target = given.target
    elif (
        len(offers) == 1 < len(known)
        and offer.port is not None
        and not given.features
        and {*layout["features"]} == {*known}
    ):
        notices["no_target"] = (
            f'the model reads every column of "{offer.name}", so the label may be among its features; if it is not, '
            f"confirm them with {NAME_THEM}"
        )
    elif given.target is None and not given.features and (echoed := _find_echoed_feature(trial)):
        notices["no_target"] = (
            f'the model answers with its feature "{echoed}"; if that is the label, drop it before the fit'
        )
    elif truth is not None and _misses(trial, meaning, truth):
        notices["poor_fit"] = (
            f'the model\'s answers to its training rows are far from "{target}"; if the step scales the features or '
            f"the target before the fit, {features.MOVE_IT}"
        )
    version = getattr(sys.modules.get(name_package(last)), "__version__", None)
    columns = zip(names, recorded.columns, strict=False)
    description = Description(
        algorithm=type(last).__name__,
        library=name_package(last).replace("sklearn", "scikit-learn") if version else "Python",
        version=str(version or sys.version.split()[0]),
        layout=layout,
        meaning=meaning,
        target=target,
        categories={name: list(each.categories) for name, each in columns if _are_plain(list(each.categories))},
        expected=list_rows(trial.answers)[:KEPT_ROWS],
        inputs=given.inputs or {},
        strict=given.strict,
        params=read_params(model),
    )
    kept = trial.rows.select(layout["features"]).take(np.arange(len(description["expected"])))
    return Examined(
        description, kept, offer, notices, {name for name in set(sys.modules) - preloaded if "." not in name}
    )


def _order_inputs(given: DescribedModel, offers: Sequence[Offer]) -> list[str]:
    """Rules may be written in any order, so a table with exactly these features keeps its own."""
    names = list(given.inputs or ())
    tables = [*(each.columns for each in offers), list(getattr(given.sample, "columns", ()))]
    orders = ([name for name in columns if name != given.target] for columns in tables)
    return next((order for order in orders if set(order) == set(names)), names)


def spread(count: int, most: int) -> Any:
    return np.linspace(0, count - 1, min(count, most)).astype(int)


@contextlib.contextmanager
def _explaining(failure: str, advice: str) -> Iterator[None]:
    """Also hides the warnings that libraries give for the odd inputs of the trials."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            yield
    except (UnusableModel, MemoryError):
        raise
    except Exception as error:
        advice = "fit it first" if type(error).__name__ == "NotFittedError" else advice
        raise UnusableModel(f"{failure} ({type(error).__name__}: {reason_of(error)}); {advice}") from error


def _read_sample(sample: Any) -> Offer:
    frame = sample.to_frame() if isinstance(sample, pd.Series) else sample
    if not isinstance(frame, pd.DataFrame) or frame.empty:
        raise UnusableModel(f"sample must be a DataFrame with rows, not this {type(sample).__name__}")
    frame = frame.iloc[spread(len(frame), MOST_SAMPLE_ROWS)].reset_index(drop=True)
    rows = flatten(frame, features.SAMPLE, [], is_pandas=True)
    notes = take_notes(frame, features.SAMPLE, rows, is_pandas=True)
    return Offer(features.SAMPLE, rows, notes, len(sample), "series" if isinstance(sample, pd.Series) else "frame")


def _is_namesake(labels: Offer, offer: Offer) -> bool:
    name = labels.columns[0]
    is_unnamed = "default_name" in labels.notes.get("columns", {}).get(name, {})
    return name in offer.columns and (is_unnamed or name.isdigit() or labels.form == "array")


def _list_layouts(offer: Offer, names: list[str], given: DescribedModel, recorded: Recorded) -> list[Layout]:
    """The ways to call the object, the likeliest first."""
    padded = features.spell(recorded.names, offer) if len(recorded.names) > len(names) else []
    single = names if len(names) == 1 or given.features else features.list_texts(offer, names, given)
    known = given.form or (offer.form if (offer.form, recorded.form) == ("polars", "frame") else recorded.form)
    layouts = []
    for form in [known] if known else dict.fromkeys([offer.form, "frame", *ONE_COLUMN_FORMS, "records", "array"]):
        chosen = single if form in ONE_COLUMN_FORMS else names
        if len(chosen) == 1 or (chosen and form not in ONE_COLUMN_FORMS):
            notes = drop_rows(offer.notes)
            notes["columns"] = {name: note for name, note in notes["columns"].items() if name in chosen}
            layouts.append(Layout(form=form, features=chosen, padded=padded, notes=notes))
    if not layouts:
        raise UnusableModel(f'it is unclear which column of "{offer.name}" the model takes; name it with {NAME_THEM}')
    return layouts


def _confirm_order(layout: Layout, *, has_own_port: bool) -> str:
    """An `X` that comes beside its `y` is usually fitted as it is. From a whole table, the code picks its columns."""
    problem = "the model takes its columns by position, and does not record which they were"
    if not has_own_port:
        raise UnusableModel(f"{problem}; list them in the order of the training with {NAME_THEM}")
    return f"{problem}. It gets {quote(layout['features'])} unchanged and in this order; confirm that with {NAME_THEM}"


def _blank_column(given: DescribedModel, trial: trials.Trial, name: str) -> None:
    """A pipeline may insist on a column, such as the label, and then drop it."""
    layout = trial.layout
    if not trials.answers_alike(given.model, trial, build_input(layout, trial.rows).assign(**{name: np.nan})):
        raise UnusableModel(
            f'the model takes the target "{name}" as a feature, which no request has; drop it before the fit'
            if name == given.target
            else f'the model was fitted with the column "{name}", which features does not list'
        )
    layout["padded"] = layout["padded"] or layout["features"]
    layout["features"] = [each for each in layout["features"] if each != name]


def _require_servable(rows: pa.Table, names: list[str]) -> None:
    for name in names:
        if not is_servable(kind := rows[name].type):
            raise UnusableModel(
                f'the model takes "{name}", and a request cannot carry the type {kind}; spread it over plain '
                "columns, or pass it as JSON text"
            )


def _find_echoed_feature(trial: trials.Trial) -> str | None:
    values = unwrap_cells(trial.answers.values)
    if len(values) < KEPT_ROWS or values.count(values[0]) == len(values):
        return None
    return next(
        (name for name in trial.layout["features"] if are_close(trial.rows[name].to_pylist(), values, 0.01)), None
    )


def _misses(trial: trials.Trial, meaning: Meaning, truth: pa.ChunkedArray) -> bool:
    """Whether the typical answer lies outside nearly all values of the target, or one class has far too many rows."""
    if meaning["task"] == "classification" and not meaning["predicts_probabilities"] and len(trial.rows) >= KEPT_ROWS:
        label, count = Counter(unwrap_cells(trial.answers.values)).most_common(1)[0]
        known = truth.drop_null().to_pylist()
        share = max(map(known.count, (label, meaning["classes"][meaning["labels"].index(label)]))) / max(1, len(known))
        return share > 0 and count / len(trial.rows) > max(0.9, share + 0.2)
    if meaning["task"] != "regression":
        return False
    if not is_numeric(truth.type) or len(values := truth.drop_null().cast(pa.float64(), safe=False)) < KEPT_ROWS:
        return False
    low, high = np.quantile(values.to_numpy(), [0.01, 0.99])
    margin = (high - low) / 100
    return bool(margin and not low - margin <= np.median(unwrap_cells(trial.answers.values)) <= high + margin)


def _are_plain(categories: list[Any]) -> bool:
    return bool(categories) and all(isinstance(each, (str, int, float)) and plain(each) == each for each in categories)
