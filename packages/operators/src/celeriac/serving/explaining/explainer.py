"""Explanations for the rows that a model has scored, as JSON or as columns of a table."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
from scipy import sparse
from scipy.special import expit

from ...artifacts.models import ModelArtifact, Scores
from ...errors import NotExplainable
from ...imported.model import ImportedModel
from ...imported.pipeline_columns import steps_of
from ...runtime.compat import zip
from ...transforms import Transform
from .methods import find_method
from .sources import trace_chain, trace_steps
from .tree_shap import Array

_ROWS_AT_ONCE = 512
_TOLERANCE = 1e-3  # XGBoost adds in float32. A wrong scale is off by far more.
_TO_ANSWER: dict[str, Callable[[Array], Array]] = {"log_odds": expit, "log_value": np.exp}


class Explainer:
    """Explains the class that `predict_probability` refers to: the positive one, else the predicted one."""

    def __init__(self, model: ModelArtifact, chain: Sequence[Transform]) -> None:
        """Raises NotExplainable."""
        if model.is_clustering:
            raise NotExplainable("a cluster is not a sum of contributions")
        self._model = model
        self._steps: list[Any] = []
        if isinstance(model, ImportedModel):
            if model.is_object and model.estimator.fitted is None:
                raise NotExplainable("it is a custom class, or runs with its own requirements")
            if model.estimator.fitted is None:
                raise NotExplainable(f"{model.estimator.library} gives no access to its coefficients or trees")
            *self._steps, last = steps_of(model.estimator.fitted)
            self._method = find_method(last)
            sources = trace_chain(trace_steps(self._steps, _list_inputs(model)), chain)
        else:
            self._method = find_method(model.estimator)
            sources = trace_chain(model.features, chain)
        self.columns = list(dict.fromkeys(sources))
        places = {name: index for index, name in enumerate(self.columns)}
        targets = [*(places[name] for name in sources), len(places)]
        self._summing = sparse.csr_matrix((np.ones(len(targets)), (targets, np.arange(len(targets)))))
        self.scale = self._method.scale or self._choose_scale()

    def _choose_scale(self) -> str:
        if self._model.is_regression:
            return "value"
        return "log_odds" if self._method.outputs == 1 and self._model.has_probabilities else "margin"

    def describe(self, x: Any, scores: Scores) -> list[dict[str, Any]]:
        """The `explanation` of each row of a request."""
        labels = self._model.classes or [None]
        return [
            {
                "scale": self.scale,
                "class": labels[chosen],
                "base": row[-1],
                "output": sum(row),
                "contributions": dict(zip(self.columns, row, strict=False)),
            }
            for chosen, row in zip(self._choose_classes(scores), self.explain(x, scores).tolist(), strict=True)
        ]

    def tabulate(self, parts: Sequence[Array]) -> dict[str, pa.Array]:
        """The columns that operators add for the results of `explain`."""
        found = np.concatenate([np.empty((0, len(self.columns) + 1)), *parts])
        return {
            "explain_scale": pa.repeat(self.scale, len(found)),
            "explain_base": pa.array(found[:, -1]),
            **{f"contribution_{name}": pa.array(found[:, index]) for index, name in enumerate(self.columns)},
        }

    def explain(self, x: Any, scores: Scores, on_progress: Callable[[int], None] | None = None) -> Array:
        """An array (rows, columns + 1): the contributions, then the base. `x` is the result of `model.matrix`."""
        classes, done = self._choose_classes(scores), 0
        out = np.empty((len(classes), len(self.columns) + 1))
        for chosen in np.unique(classes).tolist():
            same = np.flatnonzero(classes == chosen)
            for rows in np.split(same, range(_ROWS_AT_ONCE, len(same), _ROWS_AT_ONCE)):
                out[rows] = self._contribute(x.take(rows) if self._model.is_object else x.take(rows, axis=0), chosen)
                done += len(rows)
                if on_progress is not None:
                    on_progress(done)
        self._require_sums(out, scores, classes)
        return out

    def _choose_classes(self, scores: Scores) -> Array:
        model, rows = self._model, len(scores.labels)
        if model.is_regression or model.positive_index is not None:
            return np.full(rows, model.positive_index or 0)
        places = {label: index for index, label in enumerate(model.classes)}
        return np.array([places[label] for label in scores.labels.tolist()], dtype=np.int64)

    def _contribute(self, x: Any, chosen: int) -> Array:
        if isinstance(self._model, ImportedModel):
            x = self._model.estimator.prepare(x)
        for step in self._steps:
            x = step.transform(x)
        is_single = self._method.outputs == 1
        by_feature = self._method.contribute(x, 0 if is_single else chosen)
        sign = -1 if is_single and self._model.classes and chosen == 0 else 1
        summed: Array = sign * (self._summing @ by_feature.T).T + 0.0  # Adding zero turns -0.0 into 0.0.
        return summed

    def _require_sums(self, found: Array, scores: Scores, classes: Array) -> None:
        """Refuses a model with a link that is not known here, whose contributions would explain another number."""
        if self.scale in ("margin", "points") or len(found) == 0:
            return
        chances = scores.probabilities
        answers = scores.labels if chances is None else chances[np.arange(len(found)), classes]
        totals = found.sum(axis=1)
        link = _TO_ANSWER.get(self.scale)
        size = np.abs(answers) if link else np.abs(found).sum(axis=1)
        if not (np.abs((link(totals) if link else totals) - answers) <= _TOLERANCE * np.maximum(1, size)).all():
            raise NotExplainable("its loss or link function is not supported, so contributions do not add up")


def _list_inputs(model: ImportedModel) -> list[str]:
    """The columns that the first step takes. A pipeline also takes those that it drops, which are not features."""
    predictor = model.estimator
    given = dict(zip([column.name for column in predictor.columns] or model.features, model.features, strict=True))
    taken = getattr(steps_of(predictor.fitted)[0], "feature_names_in_", ())
    return [given.get(name, name) for name in taken] if len(taken) > len(given) else model.features
