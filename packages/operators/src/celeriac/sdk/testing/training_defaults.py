"""The defaults that the server pins into a plan for a training. This is `training-defaults.ts` of packages/dag."""

from __future__ import annotations

import re
from collections.abc import Iterable

from ..errors import Json

_TAKES_ALL_COLUMNS = re.compile(r"algo_local_(standardize|scale|fill_missing|pca)")
_FOLDS = re.compile(r"algo_local_(cross_validate|param_search|compare_models)")

# The manifest of an operator, and its parameters under their canonical names.
Operator = tuple[Json, Json]


def find_training_defaults(operator: Operator, downstream: Iterable[Operator]) -> Json:
    manifest, params = operator
    name = manifest["algo_name"]
    is_random = all(params.get(key) is None for key in ("keep_copies", "group_col", "time_col"))
    if _TAKES_ALL_COLUMNS.fullmatch(name) and params.get("columns") is None and params.get("strategy") != "drop":
        return _describe_learners(downstream, only_trainers=False)
    if name == "algo_local_split_unseen":
        return {"keeps_copies": params.get("group_col") is None}
    if name == "algo_local_split_data" and is_random and params.get("split_type", 1) == 1:
        return {"keeps_copies": params.get("shuffle", True), **_describe_learners(downstream, only_trainers=True)}
    if not _is_trainer(manifest):
        return {}
    return {"prepares": params.get("y_col") is not None, "keeps_copies": is_random}


def _is_trainer(manifest: Json) -> bool:
    return manifest.get("category") == "train" or _FOLDS.fullmatch(manifest.get("algo_name", "")) is not None


def _describe_learners(downstream: Iterable[Operator], *, only_trainers: bool) -> Json:
    former: dict[str, str] = {}
    learners: list[Json] = []
    for manifest, params in downstream:
        is_python = manifest.get("algo_name", "").endswith("_python")
        label = params.get("target" if is_python else "y_col")
        if isinstance(label, str) and (is_python or _is_trainer(manifest) or not only_trainers):
            learners.append(params | {"y_col": label})
        if isinstance(rename := params.get("rename"), dict):
            former |= {new: former.get(old, old) for old, new in rename.items()}

    def list_names(names: Iterable[object]) -> list[str]:
        return list(dict.fromkeys(former.get(name, name) for name in names if isinstance(name, str)))

    if not learners:
        return {}
    features = [each.get("x_cols") for each in learners]
    are_named = all(isinstance(each, list) for each in features)
    return {
        "labels": list_names(each["y_col"] for each in learners),
        "weights": list_names(each.get("weight_col") for each in learners),
        "features": list_names(name for each in features for name in each or ()) if are_named else None,
    }
