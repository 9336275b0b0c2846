"""The own formats of XGBoost and LightGBM, which hold numbers and no code."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
from scipy.special import softmax

from ..artifacts.models import Scores
from ..errors import InvalidInput
from ..runtime.compat import zip
from ..runtime.extras import import_extra
from .input_columns import Column, column_of, numbered, type_of
from .predictor import Predictor, by_probabilities, one_per_row

# The version is the last key of the file. A loaded booster reports the version of the library instead.
_JSON_VERSION = re.compile(rb'"version"\s*:\s*\[\s*(\d+)\s*,\s*(\d+)')
_UBJSON_VERSION = re.compile(rb"version\[#L\0{7}\x03i(.)i(.)", re.DOTALL)


def read_xgboost(path: Path) -> Predictor:
    xgboost = import_extra("xgboost")
    content = bytearray(path.read_bytes())
    if not content.rstrip().endswith(b"}"):
        raise ValueError("it is truncated")
    saved: tuple[int, ...] = ()
    if found := _JSON_VERSION.search(content[-200:]):
        saved = tuple(map(int, found.groups()))
    elif found := _UBJSON_VERSION.search(content[-200:]):
        saved = tuple(map(ord, found.groups()))
    return _saved_with(xgboost_predictor(xgboost.Booster(model_file=content)), saved)


def read_lightgbm(path: Path) -> Predictor:
    lightgbm = import_extra("lightgbm")
    text = path.read_text(encoding="utf-8")
    # LightGBM ends the whole process when a tree is incomplete.
    if "\nend of trees" not in text:
        raise ValueError("it is truncated")
    saved = tuple(map(int, re.findall(r"^version=v(\d+)", text[:100], re.MULTILINE)))
    return _saved_with(lightgbm_predictor(lightgbm.Booster(model_str=text)), saved)


def _saved_with(predictor: Predictor, saved: tuple[int, ...]) -> Predictor:
    """Both libraries read the files of their older versions, so only a newer one counts as different."""
    installed = tuple(map(int, re.findall(r"\d+", predictor.version)))
    return replace(predictor, other_version=".".join(map(str, saved))) if saved > installed else predictor


def xgboost_predictor(booster: Any, categories: dict[int, list[Any]] | None = None) -> Predictor:
    xgboost = import_extra("xgboost")
    learner = json.loads(booster.save_config())["learner"]
    objective = learner["objective"]["name"]
    count = 2 if objective == "binary:logistic" else int(learner["learner_model_param"]["num_class"])
    names = booster.feature_names or numbered(booster.num_features())
    categories = categories or _xgboost_categories(booster)
    columns = [column_of(name, categories.get(index)) for index, name in enumerate(names)]
    # After early stopping, XGBClassifier and XGBRegressor stop at the best round; a plain Booster uses all of them.
    best = booster.attr("best_iteration") if booster.attr("scikit_learn") else None
    rounds = (0, 0 if best is None else int(best) + 1)

    def predict(frame: pd.DataFrame) -> Scores:
        rows = xgboost.DMatrix(_codes(frame, columns), feature_types=booster.feature_types, enable_categorical=True)
        is_margin = objective == "multi:softmax"
        raw = booster.predict(rows, output_margin=is_margin, iteration_range=rounds, validate_features=False)
        if objective == "binary:logistic":
            raw = one_per_row(raw)
        return _scores(softmax(raw, axis=1) if is_margin else raw, count)

    is_named = bool(booster.feature_names)
    facts = {"columns": columns, "is_named": is_named, "predict": predict, "booster": booster}
    return _predictor(xgboost, f"XGBoost {objective}", count, booster, **facts)


def limit_rounds(predictor: Predictor, iteration_range: object) -> Predictor:
    """Drops XGBoost's trees outside the range, so that explanations follow it too. Ignores an unusable range."""
    booster = predictor.booster
    if booster is None or not isinstance(iteration_range, list) or list(map(type, iteration_range)) != [int, int]:
        return predictor
    start, end = iteration_range
    is_linear = json.loads(booster.save_config())["learner"]["gradient_booster"]["name"] == "gblinear"
    if is_linear or not 0 <= start < end <= booster.num_boosted_rounds():
        return predictor
    # A slice loses the categories.
    limited = xgboost_predictor(booster[start:end], _xgboost_categories(booster))
    return replace(limited, other_version=predictor.other_version, iteration_range=iteration_range)


def _xgboost_categories(booster: Any) -> dict[int, list[Any]]:
    """XGBoost stores categories from version 3.1 on. Older models take their codes."""
    if "c" not in (booster.feature_types or []) or not hasattr(booster, "get_categories"):
        return {}
    stored = booster.get_categories(export_to_arrow=True)
    pairs = [] if stored.empty() else stored.to_arrow()
    return {index: values.to_pylist() for index, (_, values) in enumerate(pairs) if values is not None}


def lightgbm_predictor(booster: Any, types: Sequence[str] | None = None) -> Predictor:
    lightgbm = import_extra("lightgbm")
    head = booster.model_to_string(num_iteration=1)
    objective = next(iter(re.findall(r"^objective=(\S+)", head, re.MULTILINE)), "custom")
    outputs = booster.num_model_per_iteration()
    count = {"binary": 2, "multiclass": outputs, "multiclassova": outputs}.get(objective, 0)
    names = booster.feature_name()
    is_named = names != numbered(len(names), "Column_")
    categories = _lightgbm_categories(booster, head, types)
    columns = [
        column_of(name, (categories or {}).get(at))
        for at, name in enumerate(names if is_named else numbered(len(names)))
    ]

    def predict(frame: pd.DataFrame) -> Scores:
        return _scores(booster.predict(_codes(frame, columns)), count)

    retype = partial(lightgbm_predictor, booster) if categories is None else None
    facts = {"columns": columns, "is_named": is_named, "predict": predict, "retype": retype}
    return _predictor(lightgbm, f"LightGBM {objective}", count, booster, **facts)


def _lightgbm_categories(booster: Any, text: str, types: Sequence[str] | None) -> dict[int, list[Any]] | None:
    """The categories by position, or None if it takes the types of the inputs to place them.

    The file lists the categories of each pandas column in order, but not which columns those are. Ordered categories
    are not among the categorical features, so a column is recognized by its values, which must all be valid codes.
    """
    lists = booster.pandas_categorical or []
    ranges = "".join(re.findall(r"^feature_infos=(.*)", text, re.MULTILINE)).split()
    listed = "".join(re.findall(r"^\[categorical_feature: ([\d,]*)\]", text, re.MULTILINE))

    def fits(position: int, categories: list[Any]) -> bool:
        values = [] if ranges[position] == "none" else map(float, ranges[position].strip("[]").split(":"))
        has_type = (
            types is None or not categories or types[position].replace("integer", "number") == type_of(categories[0])
        )
        return has_type and all(value.is_integer() and -1 <= value < len(categories) for value in values)

    def place(order: list[list[Any]], positions: Sequence[int]) -> list[int | None]:
        remaining = iter(positions)
        return [next((at for at in remaining if fits(at, categories)), None) for categories in order]

    declared = sorted(map(int, re.findall(r"\d+", listed)))
    if len(declared) == len(lists) and place(lists, declared) == declared:
        return dict(zip(declared, lists, strict=True))
    every = range(len(ranges))
    earliest, latest = place(lists, every), place(lists[::-1], every[::-1])[::-1]
    if None not in earliest and earliest == latest:
        return dict(zip(earliest, lists, strict=True))
    if types is None:
        return None
    raise InvalidInput(
        "the LightGBM model does not say which columns its categories belong to; show which inputs are text "
        "(--sample or --input NAME:string), or train it with every pandas category column, and no other, in "
        "categorical_feature"
    )


def with_categories(frame: pd.DataFrame, columns: list[Column]) -> pd.DataFrame:
    """The frame with the categories of the training. A value that was never seen is a missing one."""
    typed = frame.copy(deep=False)
    for column in columns:
        if column.categories:
            known = pd.Index(column.categories)
            typed[column.name] = pd.Categorical.from_codes(known.get_indexer(frame[column.name]), known)
    return typed


def _codes(frame: pd.DataFrame, columns: list[Column]) -> np.ndarray:
    typed = with_categories(frame, columns)
    for column in columns:
        if column.categories:
            codes = typed[column.name].cat.codes
            typed[column.name] = codes.where(codes >= 0)
    return typed.to_numpy(dtype=np.float64)


def _scores(raw: np.ndarray, classes: int) -> Scores:
    return by_probabilities(raw) if classes else Scores(one_per_row(raw), None)


def _predictor(library: Any, algorithm: str, classes: int, fitted: Any, **facts: Any) -> Predictor:
    return Predictor(
        library=library.__name__,
        version=library.__version__,
        algorithm=algorithm,
        task="classification" if classes else "regression",
        classes=list(range(classes)),
        has_probabilities=classes > 0,
        fitted=fitted,
        prepare=partial(_codes, columns=facts["columns"]),
        **facts,
    )
