"""Estimators and pipelines of scikit-learn. Reading either of their formats can run code that the file chooses."""

from __future__ import annotations

import warnings
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import joblib
import numpy as np
import pandas as pd
import sklearn
from sklearn.base import is_classifier, is_outlier_detector
from sklearn.exceptions import InconsistentVersionWarning
from sklearn.utils.validation import check_is_fitted

from ..artifacts.models import Scores
from ..errors import InvalidInput
from ..runtime import user_code
from ..runtime.extras import import_extra
from .boosters import lightgbm_predictor, with_categories, xgboost_predictor
from .input_columns import Column, numbered
from .pipeline_columns import find_integer_categories, first_step, input_columns, is_vectorizer, steps_of
from .predictor import Predictor, one_per_row
from .reasons import reason_of


def read_joblib(path: Path) -> Predictor:
    with user_code.watch_pickles():
        return _read(lambda: joblib.load(path))


def read_skops(path: Path) -> Predictor:
    skops = import_extra("skops.io")
    types = skops.get_untrusted_types(file=path)
    for each in types:
        module, _, name = each.rpartition(".")
        user_code.admit_unless_library(module, name)
    # Whoever may upload this file may upload a pickle too, so a list of trusted types would protect nobody.
    return _read(lambda: skops.load(path, trusted=types))


def _read(load: Callable[[], Any]) -> Predictor:
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", InconsistentVersionWarning)
        try:
            return replace(_predictor(load()), other_version=_other_version(caught))
        except (AttributeError, ImportError, KeyError, TypeError, ValueError) as problem:
            if "__main__" in str(problem):
                raise InvalidInput(
                    "the model uses a function or class of the script that trained it; "
                    "move that into a module which is installed on the workers, and save the model again"
                ) from None
            if saved := _other_version(caught):
                raise InvalidInput(
                    f"the model was saved with scikit-learn {saved}, and the worker's {sklearn.__version__} cannot "
                    f"read it ({reason_of(problem)}); train it with {sklearn.__version__}, or export it as ONNX"
                ) from None
            raise


def _other_version(caught: list[warnings.WarningMessage]) -> str | None:
    found = (each.message for each in caught if isinstance(each.message, InconsistentVersionWarning))
    return next((warning.original_sklearn_version for warning in found), None)


def _predictor(estimator: Any, types: Sequence[str] | None = None) -> Predictor:
    if type(estimator).__name__ == "Booster":
        return xgboost_predictor(estimator) if hasattr(estimator, "save_config") else lightgbm_predictor(estimator)
    last = steps_of(estimator)[-1]
    if not hasattr(estimator, "predict"):
        raise InvalidInput(
            f"the file holds a {type(last).__name__}, which cannot predict; save the fitted model itself"
        )
    if type(last).__module__.startswith("sklearn."):
        check_is_fitted(last, msg="its %(name)s was never fitted")
    booster = _first_booster(estimator, types)
    columns, is_named, prepare = _inputs(estimator, booster)
    task, classes = _task(estimator, last)
    has_probabilities = bool(classes) and hasattr(estimator, "predict_proba")

    def predict(frame: pd.DataFrame) -> Scores:
        rows = prepare(frame)
        # The label is not always the likeliest class: the estimator may have a threshold of its own.
        labels = one_per_row(estimator.predict(rows))
        return Scores(labels, estimator.predict_proba(rows) if has_probabilities else None)

    return Predictor(
        library="scikit-learn",
        version=sklearn.__version__,
        algorithm=type(last).__name__,
        task=task,
        columns=columns,
        is_named=is_named,
        predict=predict,
        classes=classes,
        has_probabilities=has_probabilities,
        fitted=estimator,
        prepare=prepare,
        booster=booster and booster.booster,
        integer_categories=find_integer_categories(estimator),
        retype=partial(_predictor, estimator) if booster and booster.retype else None,
    )


def _first_booster(estimator: Any, types: Sequence[str] | None) -> Predictor | None:
    """The XGBoost or LightGBM model that reads the inputs directly, if there is one."""
    first = first_step(estimator)
    if not hasattr(first, "n_features_in_"):
        return None
    if hasattr(first, "booster_"):
        return lightgbm_predictor(first.booster_, types)
    return xgboost_predictor(first.get_booster()) if hasattr(first, "get_booster") else None


def _task(estimator: Any, last: Any) -> tuple[str, list[Any]]:
    if is_classifier(last) or hasattr(estimator, "classes_"):
        if np.ndim(estimator.classes_[0]) > 0:
            raise InvalidInput("the model predicts several targets, and only one can be served")
        return "classification", np.asarray(estimator.classes_).tolist()
    if is_outlier_detector(last):
        return "classification", [-1, 1]
    return ("clustering" if hasattr(last, "fit_predict") else "regression"), []


def _inputs(estimator: Any, booster: Predictor | None) -> tuple[list[Column], bool, Callable[[pd.DataFrame], Any]]:
    """The columns, whether the model knows their names, and how a frame of them becomes what it was fitted on."""
    first = first_step(estimator)
    if is_vectorizer(first):
        return [Column("text", "string")], False, lambda frame: frame["text"]
    if not hasattr(first, "n_features_in_"):
        # A transformer of the user need not record its columns.
        return [], False, lambda frame: frame
    if booster is not None:
        return booster.columns, booster.is_named, lambda frame: with_categories(frame, booster.columns)
    is_named = hasattr(first, "feature_names_in_")
    names = list(first.feature_names_in_) if is_named else numbered(first.n_features_in_)
    columns = input_columns(estimator, names, keep_dropped=not is_named)
    if is_named:
        return columns, True, lambda frame: frame.reindex(columns=names)
    return columns, False, lambda frame: frame.to_numpy()
