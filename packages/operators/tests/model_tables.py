"""Small tables to train on and to evaluate, and a comparison of nested numbers."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.csv
import pytest

from celeriac.runtime.compat import zip

# Names that Spark would parse, and names that spark.ml uses itself.
FEATURES = ["a.b", "年 `龄", "features"]


def training_table(rows: int = 48) -> pa.Table:
    """FEATURES, a weight, and labels of two classes (`label`), of three (`kind`) and of a regression (`amount`)."""
    random = np.random.default_rng(3)
    x = [random.normal(1, 1, rows), random.integers(-2, 3, rows), random.random(rows) < 0.5]
    amount = 2 * x[0] + x[1] - x[2] + random.normal(0, 1, rows)
    labels = {"label": np.where(amount > 2.5, "bad", "good"), "kind": np.digitize(amount, [0, 3]) * 10 - 10}
    weight = random.integers(1, 4, rows)
    return pa.table({**dict(zip(FEATURES, x, strict=True)), **labels, "amount": amount, "weight": weight})


def iris() -> pa.Table:
    return pyarrow.csv.read_csv(Path(__file__).parents[3] / "test" / "data" / "iris.csv.gz")


def close_to(expected: Any, tolerance: float = 1e-9) -> Any:
    """Equals JSON of the same shape whose numbers are within the tolerance."""
    if isinstance(expected, dict):
        return {key: close_to(value, tolerance) for key, value in expected.items()}
    if isinstance(expected, list):
        return [close_to(value, tolerance) for value in expected]
    return pytest.approx(expected, abs=tolerance) if isinstance(expected, float) else expected
