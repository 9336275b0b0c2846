"""Saves a live estimator in a format that the import route reads."""

from __future__ import annotations

import json
import pickle
from collections.abc import Sequence
from dataclasses import replace
from typing import IO, TYPE_CHECKING, Any

from ..steps.models import DescribedModel, UnusableModel, from_object
from .display import notify
from .errors import CeleriacError, Json

if TYPE_CHECKING:
    import pandas as pd

EXPECTED_COLUMN = "celeriac_expected"
# The worker checks no more rows than these.
MAX_SAMPLE_ROWS = 20_000


def export_estimator(
    estimator: Any, file: IO[bytes], sample: pd.DataFrame | None, options: Json, requirements: Sequence[str] = ()
) -> tuple[Json, pd.DataFrame | None]:
    """Writes the model to `file`. Returns the query of the import, and the sample with the model's own answers."""
    from .model_objects import LiveObject

    given = estimator if isinstance(estimator, DescribedModel) else DescribedModel(estimator)
    if not hasattr(given.model, "predict"):
        raise CeleriacError(f"a {type(given.model).__name__} cannot predict; pass the fitted model or pipeline")
    if isinstance(requirements, str):
        raise CeleriacError(f"requirements is a list, as in requirements=[{requirements!r}]")
    if (rules := from_object(None, inputs=options.get("inputs")).inputs) is not None:
        options = {**options, "inputs": json.dumps(rules)}
    is_explicit = given is estimator or bool(requirements)
    given = replace(
        given, sample=given.sample if sample is None else sample, target=given.target or options.get("expect")
    )
    live = None
    try:
        live = LiveObject(given)
        # These options describe a plain pickle, whose modules may be installed on the workers.
        is_described = live.is_importable and not {"input", "zeros", "allow_other_version"}.isdisjoint(options)
        if is_explicit or not (live.is_ordinary or is_described):
            rows = live.export(file, requirements)
            return dict(options), sample.head(MAX_SAMPLE_ROWS) if "expect" in options and sample is not None else rows
    except UnusableModel as problem:
        if is_explicit or live is None or not live.may_work_as_pickle:
            raise CeleriacError(problem.message) from problem.__cause__
        notify(f"warning: the model is sent without its code, because {problem.message}")
    return _export_plain(estimator, file, sample, options)


def _export_plain(
    estimator: Any, file: IO[bytes], sample: pd.DataFrame | None, options: Json
) -> tuple[Json, pd.DataFrame | None]:
    library = type(estimator).__module__.partition(".")[0]
    is_booster = type(estimator).__name__ == "Booster"
    # A booster's own format holds no code, so an editor may register it. Wrappers add labels and options to it.
    if library == "xgboost" and is_booster:
        file.write(estimator.save_raw("ubj"))
    elif library == "lightgbm" and is_booster:
        file.write(estimator.model_to_string().encode())
    else:
        try:
            pickle.dump(estimator, file, protocol=5)
        except (pickle.PicklingError, AttributeError, TypeError) as problem:
            advice = "move that code into an @operator, or into a module that is installed on the workers"
            raise CeleriacError(f"the model cannot be saved ({problem}); {advice}") from None
    if sample is None:
        return dict(options), None
    if not hasattr(sample, "assign"):
        raise CeleriacError(f"sample must be a DataFrame of input rows, not a {type(sample).__name__}")
    rows = sample.head(MAX_SAMPLE_ROWS)
    if "expect" in options:
        return dict(options), rows
    if not is_booster:
        names = getattr(estimator, "feature_names_in_", [])
        inputs = rows[list(names)] if len(names) and set(names) <= set(rows.columns) else rows
        answers = _score(estimator, inputs, options.get("positive"))
    elif library == "xgboost":
        import xgboost

        answers = estimator.predict(
            xgboost.DMatrix(rows[estimator.feature_names or rows.columns], enable_categorical=True)
        )
    else:
        names = estimator.feature_name()
        answers = estimator.predict(rows[names] if set(names) <= set(rows.columns) else rows)
    if is_booster and answers.ndim == 2:
        answers = answers.max(axis=1)
    if is_booster and ("positive" in options or "class" in options):
        return dict(options), rows
    return {**options, "expect": EXPECTED_COLUMN}, rows.assign(**{EXPECTED_COLUMN: answers})


def _score(estimator: Any, inputs: pd.DataFrame, positive: object) -> Any:
    """The served `predict_probability` where there is one, because equal labels prove little."""
    if not (hasattr(estimator, "classes_") and hasattr(estimator, "predict_proba")):
        return estimator.predict(inputs)
    probabilities, labels = estimator.predict_proba(inputs), [str(label) for label in estimator.classes_]
    if positive is not None:
        return probabilities[:, labels.index(str(positive))] if str(positive) in labels else estimator.predict(inputs)
    return probabilities[:, 1] if len(labels) == 2 else probabilities.max(axis=1)
