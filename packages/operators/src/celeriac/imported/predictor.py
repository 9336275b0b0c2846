"""What every format's reader makes of a file."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

import numpy as np
import pandas as pd

from ..artifacts.models import Scores
from .input_columns import Column

if TYPE_CHECKING:
    from .objects.model import StoredObject
    from .pyfunc.model import Pyfunc


@dataclass(frozen=True)
class Predictor:
    """A loaded model. `predict` takes a frame with exactly `columns`, or with any if the model lists none."""

    library: str
    version: str
    algorithm: str
    task: str
    columns: list[Column]
    is_named: bool  # False when the model takes its columns by position and their names are made up.
    predict: Callable[[pd.DataFrame], Scores]
    classes: list[Any] = field(default_factory=list)
    has_probabilities: bool = False
    needs_class_names: bool = False  # The file has labels that cannot be read, so `classes` holds positions.
    other_version: str | None = None  # The version that saved the file, if `version` may read it differently.
    declared: list[Column] = field(default_factory=list)  # The signature that was packed beside the model.
    example: pd.DataFrame | None = None
    ignored_settings: Sequence[str] = ()  # Settings beside the model that only MLflow itself applies.
    predict_fn: str | None = None  # The method that answers in MLflow's protocol, if it is not `predict`.
    iteration_range: Sequence[int] = ()  # The rounds to which an MLflow signature has limited the booster.
    booster: Any = None  # The XGBoost booster, if it reads the inputs directly.
    fitted: Any = None  # The estimator, pipeline or booster, for explanations. It takes the result of `prepare`.
    prepare: Callable[[pd.DataFrame], Any] = lambda frame: frame
    pyfunc: Pyfunc | None = None  # Must be started before `predict` works.
    stored: StoredObject | None = None  # Likewise. Its `predict` takes an Arrow table.
    integer_categories: Sequence[int] = ()  # Whole numbers that an encoder has learnt as text.
    # Builds the predictor again from the type of each input, for a file that cannot be read without them.
    retype: Callable[[Sequence[str]], Predictor] | None = None

    def describe(self) -> dict[str, Any]:
        """The facts for a model's sidecar."""
        facts = {"task": self.task, "algorithm": self.algorithm, "classes": self.classes or None}
        return facts | {"library": self.library, "library_version": self.version}

    def with_types(self, types: Sequence[str]) -> Predictor:
        if self.retype is None:
            return self
        typed = self.retype(types)
        return replace(self, columns=typed.columns, predict=typed.predict, prepare=typed.prepare, retype=None)


def by_probabilities(probabilities: np.ndarray) -> Scores:
    """Scores of the classes 0, 1 and so on. A single column holds the probability of class 1."""
    chances = np.asarray(probabilities, dtype=np.float64)
    if chances.ndim == 1:
        chances = np.column_stack([1 - chances, chances])
    return Scores(chances.argmax(axis=1), chances)


def one_per_row(answers: Any) -> np.ndarray:
    values = np.asarray(answers)
    if values.size != len(values):
        raise ValueError(f"it gives {values.size // len(values)} values for a row, and only one can be served")
    return values.reshape(-1)
