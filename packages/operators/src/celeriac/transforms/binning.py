"""Bins with their weight of evidence (WOE), and the information value (IV) of each column."""

from __future__ import annotations

from collections.abc import Iterable

import numpy as np
import pyarrow as pa

from ..errors import InvalidInput
from ..runtime.compat import pairwise
from ..tabular.columns import is_text
from .by_column import Column, ColumnTransform, Spec, column_spec, finite_numbers, numbers_of
from .categories import categories_of, codes_of

MOST_CATEGORIES = 100


class Binning(ColumnTransform):
    """Replaces each value by the WOE or the index of its bin.

    State: {"columns": [{"name", "dtype", "edges" or "values", "iv", "bins": [{"label", "rows", "positives", "woe"}]}],
    "output": "woe" | "index", "suffix": str | null}. A bin of numbers includes its upper edge, and text has a bin for
    each of `values`. The last bin takes missing values and unknown text.
    """

    kind = "binning"
    fills_missing = True

    @classmethod
    def fit(
        cls,
        table: pa.Table,
        names: Iterable[str],
        is_positive: np.ndarray,
        *,
        method: str = "quantile",
        bins: int = 10,
        min_share: float = 0.05,
        smoothing: float = 0.5,
        edges: dict[str, list[float]] | None = None,
        output: str = "woe",
        suffix: str | None = None,
    ) -> Binning:
        """`is_positive` has both values. Columns that `edges` names are cut there, whatever the method."""
        specs = []
        for name in names:
            column, spec = table.column(name), column_spec(table, name)
            if edges and name in edges:
                spec["edges"] = sorted({float(edge) for edge in edges[name]})
            elif is_text(column.type):
                spec["values"] = _few_categories(name, column)
            elif method == "tree":
                labels = is_positive[column.is_valid().to_numpy()]
                spec["edges"] = _tree_edges(finite_numbers(name, column), labels, bins, min_share)
            else:
                spec["edges"] = _even_edges(finite_numbers(name, column), method, bins)
            specs.append(spec | _evidence(_labels(spec), bins_of(column, spec), is_positive, smoothing))
        return cls({"columns": specs, "output": output, "suffix": suffix})

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        found = bins_of(column, spec)
        if self.state["output"] == "index":
            return [pa.array(found)]
        return [pa.array(np.array([each["woe"] for each in spec["bins"]])[found])]


class Bands(Binning):
    """Replaces each number by the name or the index of its bin, and needs no label.

    The state is that of Binning, with the output "name" or "index", and without "iv", "positives" and "woe".
    """

    kind = "bands"

    @classmethod
    def cut(cls, table: pa.Table, edges: dict[str, list[float]], *, output: str, suffix: str | None) -> Bands:
        specs = []
        for name, given in edges.items():
            spec = column_spec(table, name, edges=sorted({float(edge) for edge in given}))
            names = _name_bands(spec["edges"])
            rows = np.bincount(bins_of(table.column(name), spec), minlength=len(names))
            specs.append(spec | {"bins": [{"label": each, "rows": int(rows[i])} for i, each in enumerate(names)]})
        return cls({"columns": specs, "output": output, "suffix": suffix})

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        if self.state["output"] == "index":
            return super().compute(column, spec)
        return [pa.array([each["label"] for each in spec["bins"]]).take(bins_of(column, spec))]


def _name_bands(edges: list[float]) -> list[str]:
    """Each name starts with a number, so that tables and charts list the bands in order."""
    ends = [repr(edge).removesuffix(".0") for edge in edges]
    ranges = [f"up to {ends[0]}", *(f"over {low} to {high}" for low, high in pairwise(ends)), f"over {ends[-1]}"]
    width = len(str(len(ranges)))
    return [*(f"{number:0{width}}: {text}" for number, text in enumerate(ranges, 1)), "(missing)"]


def bins_of(column: pa.ChunkedArray, spec: Spec) -> np.ndarray:
    """The index of each row's bin."""
    if "values" in spec:
        return codes_of(column, spec["values"])
    # NaN is sorted behind infinity, and so falls into the last bin.
    return np.searchsorted([*spec["edges"], np.inf], numbers_of(spec["name"], column))


def _few_categories(name: str, column: pa.ChunkedArray) -> list[str]:
    values = categories_of(name, column)
    if len(values) > MOST_CATEGORIES:
        raise InvalidInput(
            f'column "{name}" has {len(values)} values, and more than {MOST_CATEGORIES} bins would memorise the '
            "labels; leave it out, or use algo_local_target_encode",
            column=name,
        )
    return values


def _even_edges(values: np.ndarray, method: str, bins: int) -> list[float]:
    if method == "width":
        edges = np.linspace(values.min(), values.max(), bins + 1)[1:-1]
    else:
        edges = np.unique(values)  # Quantiles would hide the rare value of a flag, so few values get a bin each.
        if len(edges) > bins:
            edges = np.minimum(np.quantile(values, np.linspace(0, 1, bins + 1)[1:-1]), edges[-2])
    return np.unique(edges[edges < values.max()]).tolist()


def _tree_edges(values: np.ndarray, is_positive: np.ndarray, bins: int, min_share: float) -> list[float]:
    from sklearn.tree import DecisionTreeClassifier

    # The tree is given ranks because it computes in float32, which would merge close values.
    distinct, ranks = np.unique(values, return_inverse=True)
    learner = DecisionTreeClassifier(max_leaf_nodes=bins, min_samples_leaf=min_share, random_state=0)
    tree = learner.fit(ranks.reshape(-1, 1), is_positive).tree_
    below = np.sort(tree.threshold[tree.feature == 0]).astype(int)
    return (distinct[below] / 2 + distinct[below + 1] / 2).tolist()


def _labels(spec: Spec) -> list[str]:
    if "values" in spec:
        return [*spec["values"], "(missing or unknown)"]
    ends = pairwise([-np.inf, *spec["edges"], np.inf])
    return [*(f"({low:.12g}, {high:.12g}]" for low, high in ends), "(missing)"]


def _evidence(labels: list[str], found: np.ndarray, is_positive: np.ndarray, smoothing: float) -> Spec:
    """WOE is ln(share of the positives / share of the negatives). A bin without rows is no evidence and gets 0."""
    rows = np.bincount(found, minlength=len(labels))
    positives = np.bincount(found[is_positive], minlength=len(labels))
    counts = np.array([positives, rows - positives])[:, rows > 0] + smoothing
    of_positives, of_negatives = counts / counts.sum(axis=1, keepdims=True)
    woe = np.zeros(len(labels))
    woe[rows > 0] = np.log(of_positives / of_negatives)
    bins = [
        {"label": label, "rows": int(rows[i]), "positives": int(positives[i]), "woe": float(woe[i])}
        for i, label in enumerate(labels)
    ]
    return {"bins": bins, "iv": float((of_positives - of_negatives) @ woe[rows > 0])}
