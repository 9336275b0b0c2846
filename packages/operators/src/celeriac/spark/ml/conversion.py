"""Models of spark.ml as plain numbers, and the check that both give the same answers."""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING, Any

import numpy as np
import pyarrow as pa

from ...artifacts.plain_model import PlainModel, Tree
from ...context import Context
from ...errors import OperatorError
from ...storage import storage, uris
from ..arrow import to_arrow
from ..lazy import F
from ..parquet import exact_path, spark_path
from ..session import session
from .checked_columns import sample
from .training_rows import ACCURACY, TrainingRows, ml_functions, training_measures

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

CHECKED_ROWS = 1000
TOLERANCE = 1e-9
TIE_TOLERANCE = 1e-5  # Spark computes distances to a precision of 1e-6.


class NotConverted(OperatorError):
    """The converted model is not Spark's, which another attempt would not change."""

    retryable = False


def read_trees(ctx: Context, model: Any, *, class_shares: bool) -> list[Tree]:
    """The trees of an ensemble. Only a saved model shows all numbers of its nodes to a client of Spark Connect."""
    place = ctx.outputs.place("spark-model")
    model.write().save(spark_path(place))
    saved = session(ctx).read.parquet(exact_path(uris.join(place, "data")))
    found = saved.selectExpr(
        "treeID AS tree",
        "nodeData.id AS id",
        "nodeData.split.featureIndex AS feature",
        "coalesce(get(nodeData.split.leftCategoriesOrThreshold, 0), 0) AS threshold",
        "nodeData.leftChild AS left",
        "nodeData.rightChild AS right",
        f"{'nodeData.impurityStats' if class_shares else 'array(nodeData.prediction)'} AS values",
    )
    nodes = to_arrow(found).sort_by([("tree", "ascending"), ("id", "ascending")])
    _remove(place)
    values = as_matrix(nodes["values"])
    if class_shares:
        sums = values.sum(axis=1, keepdims=True)
        values = values / np.where(sums == 0, 1, sums)
    starts = np.flatnonzero(nodes["id"].to_numpy() == 0)[1:]
    columns = [*(nodes[name].to_numpy() for name in ("feature", "threshold", "left", "right")), values]
    trees = [Tree(*parts) for parts in zip(*(np.split(each, starts) for each in columns))]
    # A tree that drew no row has no vote in Spark.
    return [tree for tree in trees if not class_shares or tree.values.any()]


def verify(converted: PlainModel, transformed: DataFrame) -> None:
    """Raises NotConverted unless a sample of the rows that Spark's model has answered gets the same answers."""
    rows = sample(transformed.select("x", _answer(converted).alias("answer")), CHECKED_ROWS)
    _verify_rows(converted, rows["x"], rows["answer"])


def verify_and_measure(converted: PlainModel, data: TrainingRows, transformed: DataFrame) -> dict[str, float | None]:
    """`verify` and `training_measures`. For a classifier, they share one pass."""
    if data.classes is None:
        verify(converted, transformed)
        return training_measures(data, transformed)
    is_drawn = F.rand(0) < CHECKED_ROWS / data.shape.rows
    rows = transformed.withColumn("drawn", F.when(is_drawn, F.struct("x", _answer(converted).alias("answer"))))
    found = to_arrow(rows.selectExpr(f"{ACCURACY} AS accuracy", "collect_list(drawn) AS drawn"))
    drawn = pa.Table.from_struct_array(found["drawn"].combine_chunks().flatten())
    _verify_rows(converted, drawn["x"], drawn["answer"])
    return {"train_accuracy": found["accuracy"][0].as_py()}


def _answer(converted: PlainModel) -> Column:
    return ml_functions.vector_to_array(F.col("probability")) if len(converted.classes_) else F.array("prediction")


def _verify_rows(converted: PlainModel, x: pa.ChunkedArray, answers: pa.ChunkedArray) -> None:
    require_same_answers(converted, as_matrix(x), as_matrix(answers))
    print(f"the converted model gives Spark's answers for {len(x)} sampled rows")


def require_same_answers(converted: PlainModel, x: np.ndarray, theirs: np.ndarray) -> None:
    """`theirs` has the probabilities of each row, or one column of values or clusters."""
    ours = converted.predict_proba(x) if len(converted.classes_) else converted.predict(x)[:, None]
    if converted.numbers["kind"] == "kmeans":
        # A row half way between two centres belongs to either.
        distances = [((x - converted.cluster_centers_[each[:, 0]]) ** 2).sum(axis=1) for each in (ours, theirs)]
        same = np.isclose(*distances, rtol=TIE_TOLERANCE, atol=0)
    else:
        same = (np.abs(ours - theirs) <= TOLERANCE * np.abs(theirs).max()).all(axis=1)
    if not same.all():
        row = int(np.argmin(same))
        raise NotConverted(
            f"the converted model differs from Spark's on {int((~same).sum())} of {len(x)} sampled rows "
            f"({ours[row].tolist()} for {theirs[row].tolist()}) and is not stored; standardise features that are "
            "very large, or train with the local operator"
        )


def as_matrix(arrays: pa.ChunkedArray) -> np.ndarray:
    """A column of arrays of one length."""
    return arrays.combine_chunks().flatten().to_numpy().reshape(len(arrays), -1)


def _remove(place: str) -> None:
    with contextlib.suppress(OSError):  # Files of Spark's user may have to stay, and nothing reads them.
        storage.remove_tree(place)
