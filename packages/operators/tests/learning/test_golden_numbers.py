"""Real data through the platform: the published numbers, and scikit-learn called directly on the same split."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pytest
import sklearn
from sklearn.linear_model import LogisticRegression
from sklearn.metrics import average_precision_score, log_loss, roc_auc_score

from workspace import Result, Workspace

RENAME = {"default.payment.next.month": "next_month"}
FEATURES = ["LIMIT_BAL", "SEX", "EDUCATION", "MARRIAGE", "AGE", "PAY_0", *(f"PAY_{i}" for i in range(2, 7))]
FEATURES += [f"{name}{i}" for name in ("BILL_AMT", "PAY_AMT") for i in range(1, 7)]
EVALUATION = {"y_col": "next_month", "pre_col": "predict_result", "pre_value": 1}
OLD = tuple(int(part) for part in sklearn.__version__.split(".")[:2]) < (1, 9)


@pytest.fixture(scope="module")
def credit(tmp_path_factory: pytest.TempPathFactory, data_sets: Path) -> Result:
    """The credit table, read as data set 40; once, since nothing changes an artifact."""
    workspace = Workspace(tmp_path_factory.mktemp("credit"))
    workspace.dataset("40", data_sets / "UCI_Credit_Card.csv", rename=RENAME, format="csv")
    return workspace.run("algo_local_read_file", {"data_id": 40})


def split_by_id(workspace: Workspace, credit: Result) -> Result:
    parts = workspace.run("algo_local_split_data", {"split_type": 3, "ext1": "ID", "ext2": 5}, credit.out())
    assert (parts.out(0)["rows"], parts.out(1)["rows"]) == (24000, 6000)
    return parts


def evaluated(workspace: Workspace, rows: Any, model: Result) -> tuple[Result, Result]:
    scored = workspace.run("algo_local_model_predict", {"x_cols": FEATURES}, rows, model.out())
    return scored, workspace.run("algo_local_model_2c_eval", EVALUATION, scored.out())


def test_the_credit_table_is_read_as_published(credit: Result) -> None:
    sidecar = credit.sidecar()
    columns = {column["name"]: column for column in sidecar["columns"]}
    assert (sidecar["rows"], len(columns)) == (30000, 25)
    assert {column["dtype"] for name, column in columns.items() if name not in ("LIMIT_BAL",)} <= {"int64", "float64"}
    assert columns["LIMIT_BAL"]["mean"] == pytest.approx(167484.3227, abs=1e-4)
    assert columns["LIMIT_BAL"]["std"] == pytest.approx(129747.6616, abs=1e-4)
    assert (columns["AGE"]["min"], columns["AGE"]["max"]) == (21, 79)
    assert columns["SEX"]["top"] == [[2, 18112], [1, 11888]]
    assert columns["next_month"]["top"] == [[0, 23364], [1, 6636]]


def test_standardized_logistic_regression(workspace: Workspace, credit: Result) -> None:
    parts = split_by_id(workspace, credit)
    train = workspace.run("algo_local_standardize", {"columns": FEATURES}, parts.out(0))
    test = workspace.run("algo_local_standardize", {}, parts.out(1), train.out(1))
    params = {"x_cols": FEATURES, "y_col": "next_month", "pre_value": 1, "tol": 1e-10}
    model = workspace.run("algo_local_model_2c_l", params, train.out())
    scored, report = evaluated(workspace, test.out(), model)
    assert {k: report.metrics[k] for k in ("tn", "fp", "fn", "tp")} == {"tn": 4532, "fp": 119, "fn": 1020, "tp": 329}
    expected = {
        "auc": 0.728770, "ks": 0.388599, "accuracy": 0.810167, "precision": 0.734375, "recall": 0.243884,
        "f1": 0.366166, "log_loss": 0.464375,
    }  # fmt: skip
    assert {name: report.metrics[name] for name in expected} == pytest.approx(expected, abs=1e-6)
    assert report.metrics["ap"] == pytest.approx(0.52264, abs=1e-5)
    assert scored.columns()["predict_probability"][:3] == pytest.approx([0.135370, 0.059272, 0.197857], abs=1e-6)
    summary = model.sidecar()["summary"]
    assert summary["intercept"] == pytest.approx(-1.469570, abs=1e-6)
    assert [c["coefficient"] for c in summary["coefficients"]][:6] == pytest.approx(
        [-0.090538, -0.038068, -0.076345, -0.077797, 0.063985, 0.642763], abs=1e-6
    )


def directly_fitted(parts: Result) -> tuple[Any, np.ndarray]:
    """Labels of the held-out rows, and their probabilities by scikit-learn alone on the same split, raw columns."""
    train, test = parts.table(0).to_pandas(), parts.table(1).to_pandas()
    model = LogisticRegression(solver="liblinear", C=1, max_iter=100, tol=1e-4)
    model.fit(train[FEATURES].to_numpy(dtype=float), train["next_month"])
    return test["next_month"], model.predict_proba(test[FEATURES].to_numpy(dtype=float))[:, 1]


def test_logistic_regression_on_raw_columns(workspace: Workspace, credit: Result) -> None:
    parts = split_by_id(workspace, credit)
    model = workspace.run("algo_local_model_2c_l", {"x_cols": FEATURES, "y_col": "next_month"}, parts.out(0))
    metrics = evaluated(workspace, parts.out(1), model)[1].metrics
    # Badly scaled columns: where liblinear stops depends on the rounding of the processor's BLAS kernels. AUC 0.647361
    # with those of OpenBLAS for Haswell, 0.651531 for SkylakeX (as published), 0.651827 for Prescott. So the exact
    # peer is scikit-learn in this process, and the published numbers are near.
    truth, probability = directly_fitted(parts)
    assert metrics["auc"] == pytest.approx(roc_auc_score(truth, probability), abs=1e-12)
    assert metrics["ap"] == pytest.approx(average_precision_score(truth, probability), abs=1e-12)
    assert metrics["log_loss"] == pytest.approx(log_loss(truth, probability), abs=1e-9)
    assert [metrics[k] for k in ("auc", "ks", "ap", "accuracy", "log_loss")] == pytest.approx(
        [0.6515, 0.2287, 0.337, 0.7750, 0.5151], abs=5e-3
    )
    assert (metrics["precision"], metrics["recall"]) == (0, 0)


def test_gbdt(workspace: Workspace, credit: Result) -> None:
    parts = split_by_id(workspace, credit)
    params = {"x_cols": FEATURES, "y_col": "next_month", "pre_value": 1, "random_state": 0}
    model = workspace.run("algo_local_model_gbdt", params, parts.out(0))
    metrics = evaluated(workspace, parts.out(1), model)[1].metrics
    assert metrics["auc"] == pytest.approx(0.788809 if OLD else 0.788793, abs=0.002)
    assert metrics["ks"] == pytest.approx(0.444491, abs=0.005)
    assert metrics["log_loss"] == pytest.approx(0.425842, abs=0.002)
    assert metrics["accuracy"] == pytest.approx(0.823167, abs=0.003)
    importances = {i["feature"]: i["importance"] for i in model.sidecar()["summary"]["importances"]}
    assert next(iter(importances)) == "PAY_0"
    assert importances["PAY_0"] == pytest.approx(0.6206, abs=0.01)


def test_random_forest(workspace: Workspace, credit: Result) -> None:
    parts = split_by_id(workspace, credit)
    params = {"x_cols": FEATURES, "y_col": "next_month", "n_estimators": 50, "max_depth": 8, "n_jobs": 2}
    model = workspace.run("algo_local_model_forest", params, parts.out(0))
    assert evaluated(workspace, parts.out(1), model)[1].metrics["auc"] == pytest.approx(0.7847, abs=0.002)


def every_fifth_row(workspace: Workspace, path: Path) -> tuple[Result, Any, Any]:
    """A data set as read, its rows but every fifth, and every fifth."""
    workspace.dataset("held-out", path)
    whole = workspace.run("algo_local_read_file", {"data_id": "held-out"})
    rows = whole.table()
    is_test = np.arange(rows.num_rows) % 5 == 4
    return whole, workspace.table(rows.filter(pa.array(~is_test))), workspace.table(rows.filter(pa.array(is_test)))


@pytest.mark.parametrize(
    ("algo", "params", "expected"),
    [
        ("linear", {}, {"r2": (0.304405, 1e-6), "mae": (0.536605, 1e-6), "rmse": (0.692303, 1e-6)}),
        ("gbdt", {"task": "regression"}, {"r2": (0.361550, 0.005)}),
        ("forest", {"task": "regression", "n_jobs": 2}, {"r2": (0.458258, 0.005)}),
    ],
)
def test_wine_quality(
    workspace: Workspace, data_sets: Path, algo: str, params: dict[str, Any], expected: dict[str, tuple[float, float]]
) -> None:
    _, train, test = every_fifth_row(workspace, data_sets / "winequality_red.csv")
    model = workspace.run(f"algo_local_model_{algo}", {"y_col": "quality", **params}, train)
    scored = workspace.run("algo_local_model_predict", {}, test, model.out())
    metrics = workspace.run("algo_local_regression_eval", {"y_col": "quality"}, scored.out()).metrics
    assert metrics["rows"] == 319
    for name, (value, tolerance) in expected.items():
        assert metrics[name] == pytest.approx(value, abs=tolerance)


@pytest.mark.parametrize(("scheme", "accuracy"), [("multinomial", 0.966667), ("ovr", 0.933333)])
def test_iris_logistic_regression(workspace: Workspace, data_sets: Path, scheme: str, accuracy: float) -> None:
    whole, train, test = every_fifth_row(workspace, data_sets / "iris.csv")
    label = whole.table().column_names[-1]
    params = {"y_col": label, "scheme": scheme, "max_iter": 1000}
    model = workspace.run("algo_local_model_mc_l", params, train)
    scored = workspace.run("algo_local_model_predict", {}, test, model.out()).columns()
    assert np.mean(np.array(scored[label]) == np.array(scored["predict_result"])) == pytest.approx(accuracy, abs=1e-6)


def test_iris_k_means(workspace: Workspace, data_sets: Path) -> None:
    workspace.dataset("iris", data_sets / "iris.csv")
    table = workspace.run("algo_local_read_file", {"data_id": "iris"})
    label = table.table().column_names[-1]
    model = workspace.run("algo_local_kmeans", {"n_clusters": 3}, table.out())
    report = workspace.run("algo_local_cluster_eval", {"label_col": label}, model.out(1), model.out())
    expected = {
        "inertia": 78.940841, "silhouette": 0.552592, "calinski_harabasz": 560.3999, "davies_bouldin": 0.662323,
        "ari": 0.730238, "nmi": 0.758176,
    }  # fmt: skip
    assert {name: report.metrics[name] for name in expected} == pytest.approx(expected, abs=1e-4)
    summary = model.sidecar()["summary"]
    assert sorted(summary["sizes"]) == [38, 50, 62]
    assert sorted(summary["centres"])[0] == pytest.approx([5.006, 3.418, 1.464, 0.244])
    for count, inertia in ((2, 152.368706), (4, 57.317873)):
        found = workspace.run("algo_local_kmeans", {"n_clusters": count}, table.out()).metrics["inertia"]
        assert found == pytest.approx(inertia, abs=1e-3)
