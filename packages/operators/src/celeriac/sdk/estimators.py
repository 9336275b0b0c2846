"""Saves a live estimator in a format that the import route reads."""

from __future__ import annotations

import pickle
from typing import IO, TYPE_CHECKING, Any

from .errors import CeleriacError, Json

if TYPE_CHECKING:
    import pandas as pd

EXPECTED_COLUMN = "celeriac_expected"
# The worker checks no more rows than these.
MAX_SAMPLE_ROWS = 20_000


def export_estimator(
    estimator: Any, file: IO[bytes], sample: pd.DataFrame | None, options: Json
) -> tuple[Json, pd.DataFrame | None]:
    """Writes the model to `file`. Returns the query of the import, and the sample with the model's own answers."""
    if not hasattr(estimator, "predict"):
        raise CeleriacError(f"a {type(estimator).__name__} cannot predict; pass the fitted model or pipeline")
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
