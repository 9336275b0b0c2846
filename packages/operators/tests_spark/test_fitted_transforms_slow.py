"""Standardize, fill missing and label encode give the tables and the transforms of their local twins."""

from __future__ import annotations

import datetime
from decimal import Decimal
from typing import Any

import pyarrow as pa
import pytest

from celeriac.errors import InvalidInput
from spark_workspace import SparkWorkspace

DAY = datetime.datetime(2020, 1, 2, 3)
TABLE = {
    "a.b": [None, 4, 1, None, -999, 2, 9, None],
    "x`": [0.5, None, -0.0, 1.0, None, 0.0, 8.0, 2.0],
    "城市": ["沪", "京", None, "\t ", "京", "?", "it's", "沪"],
    "place": [None, "a", None, None, None, "b", None, None],
    "flag": [True, None, False, True, True, False, None, True],
    "when": [DAY, None, DAY, DAY.replace(year=1999), None, DAY, DAY, DAY],
    "price": [Decimal("1.25"), None] * 4,
}


@pytest.mark.parametrize(
    ("name", "params"),
    [
        (
            "fill_missing",
            {
                "match": ["null", "empty"],
                "tokens": ["?", -999],
                "indicator": True,
                "strategies": {"when": "min", "place": "max"},
            },
        ),
        (
            "fill_missing",
            {
                "strategy": "ffill",
                "strategies": {"a.b": "mean", "x`": "drop", "城市": {"strategy": "constant", "fill_value": "'\\"}},
            },
        ),
        ("label_encode", {"columns": ["城市", "when"], "order": "frequency", "keep_original": True}),
        ("label_encode", {"columns": ["a.b"], "order": "appearance", "unknown_code": 99}),
        (
            "label_encode",
            {"columns": ["x`", "a.b", "城市"], "template": {"x`": ["other", 1, "1", 0.5], "a.b": ["9", "4"]}},
        ),
        ("label_encode", {"template": {"a.b": ["a", "b", "c"]}, "inverse": True}),
    ],
)
def test_table_transform_and_metrics_are_the_twin_s(
    workspace: SparkWorkspace, name: str, params: dict[str, Any]
) -> None:
    ours, local = workspace.twins(name, params, workspace.table_in_parts(TABLE, 3))
    assert ours.columns() == local.columns()
    assert ours.table().schema.types == local.table().schema.types
    assert ours.json("transform.json", 1) == local.json("transform.json", 1)
    assert ours.metrics == local.metrics
    assert ours.sidecar()["transforms"] == [ours.out(1)["uri"]]


def test_a_standardization_fitted_on_one_side_is_applied_by_the_other(workspace: SparkWorkspace) -> None:
    table = workspace.table(TABLE)
    ours, local = workspace.twins("standardize", {"ddof": 1, "keep_original": True}, table)
    expected = local.json("transform.json", 1)["state"]["columns"]
    assert ours.json("transform.json", 1)["state"]["columns"] == [pytest.approx(spec) for spec in expected]
    assert workspace.run("algo_local_standardize", {}, table, ours.out(1)).columns() == ours.columns()
    assert workspace.run("algo_dc_standardize", {}, table, local.out(1)).columns() == local.columns()


@pytest.mark.parametrize(
    ("name", "params", "message"),
    [
        ("standardize", {"columns": ["x"]}, 'column "x" has infinite values'),
        ("fill_missing", {"columns": ["t"], "strategy": "mean"}, 'column "t" is string; mean needs numbers'),
        ("fill_missing", {"columns": ["none"]}, 'column "none" has no values at all'),
        ("label_encode", {"template": ["a"], "unknown": "error"}, '^Spark: column "t" has .* does not know: b$'),
    ],
)
def test_data_that_does_not_fit_is_named(
    workspace: SparkWorkspace, name: str, params: dict[str, Any], message: str
) -> None:
    table = workspace.table({"x": [1.0, float("inf")], "t": ["a", "b"], "none": pa.nulls(2, pa.int64())})
    with pytest.raises(InvalidInput, match=message):
        workspace.run(f"algo_dc_{name}", params, table)
