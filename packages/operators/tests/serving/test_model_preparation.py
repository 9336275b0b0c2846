"""`predict` applies the transforms of a model that the rows have not been through, and never applies one twice."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

from celeriac.errors import InvalidInput
from workspace import Reference, Result, Workspace

STEPS = [
    ("fill_missing", {"exclude": ["y"]}),
    ("standardize", {"columns": ["a", "b"]}),
    ("one_hot", {"columns": ["plan"]}),
    ("label_encode", {"columns": ["y"]}),
]


def draw_rows(seed: int) -> dict[str, list[Any]]:
    random = np.random.default_rng(seed)
    a = random.normal(50, 10, 40)
    return {
        "id": list(range(40)),
        "a": a.tolist(),
        "b": [None if row % 7 == 0 else value for row, value in enumerate(random.normal(5, 2, 40).tolist())],
        "plan": random.choice(["basic", "gold"], 40).tolist(),
        "y": np.where(a + random.normal(0, 8, 40) > 50, "yes", "no").tolist(),
    }


class Pipeline:
    """A model trained after some steps, and raw held-out rows."""

    def __init__(self, workspace: Workspace, steps: list[tuple[str, dict[str, Any]]] = STEPS, **trainer: Any) -> None:
        self.workspace, self.steps, self.fitted = workspace, steps, []
        self.raw, table = workspace.table(draw_rows(2)), workspace.table(draw_rows(1))
        for name, params in steps:
            self.fitted.append(self.run(name, params, table))
            table = self.fitted[-1].out()
        table = self.run("select_columns", {"exclude": ["id"]}, table).out()
        self.model = self.run(trainer.pop("name", "model_2c_l"), trainer or {"y_col": "y"}, table).out()

    def run(self, name: str, params: dict[str, Any], *inputs: Reference | None) -> Result:
        return self.workspace.run(f"algo_local_{name}", params, *inputs)

    def through(self, *indexes: int) -> Reference:
        """The held-out rows after these fitted steps."""
        table = self.raw
        for index in indexes:
            (name, params), fitted = self.steps[index], self.fitted[index].raw["outputs"].get("1")
            table = self.run(name, {} if fitted else params, table, fitted).out()
        return table

    def predict(self, table: Reference, **params: Any) -> Result:
        return self.run("model_predict", params, table, self.model)

    def scores(self, table: Reference, **params: Any) -> list[float]:
        return self.predict(table, **params).columns()["predict_probability"]

    @property
    def expected(self) -> list[float]:
        return self.scores(self.through(*range(len(self.steps))), prepare=False)


@pytest.mark.parametrize("done", [(), (0,), (0, 1), (0, 2), (3,), (0, 1, 2, 3)])
@pytest.mark.parametrize("query", [None, "SELECT * FROM t1 WHERE id >= 0"])
def test_scores_do_not_depend_on_how_far_the_rows_were_prepared(
    workspace: Workspace, capsys: pytest.CaptureFixture[str], done: tuple[int, ...], query: str | None
) -> None:
    pipeline = Pipeline(workspace)
    table = pipeline.through(*done)
    table = pipeline.run("sql", {"query": query}, table).out() if query else table
    capsys.readouterr()
    assert pipeline.scores(table, batch_rows=9) == pytest.approx(pipeline.expected, abs=1e-12)
    assert "warning" not in capsys.readouterr().out


def test_raw_columns_are_passed_on_and_the_label_is_made_comparable(workspace: Workspace) -> None:
    pipeline = Pipeline(workspace)
    scored, prepared = pipeline.predict(pipeline.raw), pipeline.predict(pipeline.through(0, 1, 2, 3))
    assert scored.table().select(["id", "a", "b", "plan"]).to_pydict().items() <= draw_rows(2).items()
    reports = [pipeline.run("model_eval", {"y_col": "y"}, each.out()).metrics for each in (scored, prepared)]
    assert reports[0] == reports[1]
    assert pipeline.predict(scored.out()).columns() == scored.columns()
    chosen = pipeline.predict(pipeline.raw, keep_cols=["plan_gold", "plan"], x_cols=["a", "b", "plan"]).columns()
    assert chosen["plan_gold"] == [int(plan == "gold") for plan in chosen["plan"]]


def test_rows_without_a_label_column_are_scored(workspace: Workspace) -> None:
    pipeline = Pipeline(workspace)
    unlabelled = workspace.table({name: draw_rows(2)[name] for name in ("plan", "b", "a")})
    assert pipeline.scores(unlabelled) == pipeline.expected
    with pytest.raises(InvalidInput, match='has no column "plan"'):
        pipeline.predict(workspace.table({"a": [1.0], "b": [1.0]}))


def test_steps_without_a_transform_output_are_recognised_by_what_they_do(workspace: Workspace) -> None:
    swap = ("select_columns", {"rename": {"a": "b", "b": "a"}})
    double = ("derive", {"expressions": [{"name": "b", "expression": "b * 2"}]})
    pipeline = Pipeline(workspace, [swap, ("cast", {"types": {"id": "float"}}), double, *STEPS])
    for count in range(4):
        assert pipeline.scores(pipeline.through(*range(count))) == pipeline.expected


def test_a_step_that_was_skipped_before_a_later_one_is_reported(
    workspace: Workspace, capsys: pytest.CaptureFixture[str]
) -> None:
    pipeline = Pipeline(workspace)
    with pytest.raises(InvalidInput, match='feature "b" has 6 missing'):
        pipeline.predict(pipeline.through(1))
    assert 'column "a" and 1 more did not go through "algo_local_fill_missing' in capsys.readouterr().out


def test_a_file_of_prepared_rows_is_scored_as_it_is(workspace: Workspace) -> None:
    pipeline = Pipeline(workspace)
    exported = pipeline.run("pass_through", {}, pipeline.through(0, 1, 2, 3)).table()
    assert pipeline.scores(workspace.table(exported)) == pipeline.expected


def test_rows_that_the_preparation_drops_are_counted(workspace: Workspace) -> None:
    pipeline = Pipeline(workspace, [("fill_missing", {"strategy": "drop"}), *STEPS[1:]])
    scored = pipeline.predict(pipeline.raw, batch_rows=1)
    assert scored.metrics == {"rows": 34, "rows_dropped": 6}
    assert scored.columns()["id"] == [row for row in range(40) if row % 7]
    assert scored.columns()["predict_probability"] == pytest.approx(pipeline.expected, abs=1e-12)


def test_clusters_are_evaluated_in_the_prepared_features(workspace: Workspace) -> None:
    pipeline = Pipeline(workspace, STEPS[:2], name="kmeans", x_cols=["a", "b"], random_state=0)
    raw, prepared = pipeline.predict(pipeline.raw).out(), pipeline.predict(pipeline.through(0, 1)).out()
    expected = pipeline.run("cluster_eval", {}, prepared, pipeline.model).metrics
    evaluated = pipeline.run("cluster_eval", {}, raw, pipeline.model)
    assert (evaluated.metrics, evaluated.raw.get("warnings")) == (expected, None)
    unscaled = pipeline.run("cluster_eval", {}, pipeline.through(0), pipeline.model)
    assert [warning["code"] for warning in unscaled.raw["warnings"]] == ["preparation_differs"]


@pytest.mark.parametrize(("value", "is_reported"), [("ln(a)", True), ("a", False)])
def test_sql_that_rewrote_only_the_training_rows_is_reported(
    workspace: Workspace, value: str, is_reported: bool
) -> None:
    pipeline = Pipeline(workspace, [("sql", {"query": f"SELECT * REPLACE ({value} AS a) FROM t1"}), *STEPS])
    messages = [warning["message"] for warning in pipeline.predict(pipeline.raw).raw.get("warnings", [])]
    assert ['changed column "a" in the training rows' in message for message in messages] == [True] * is_reported
    assert "warnings" not in pipeline.predict(pipeline.through(0)).raw


@pytest.mark.parametrize(
    ("columns", "is_reported"), [("*", True), ("* REPLACE (b * 2 AS b)", True), ("* REPLACE (ln(a) AS a)", False)]
)
def test_another_query_stands_in_for_the_training_query_only_if_it_changes_the_same_column(
    workspace: Workspace, columns: str, is_reported: bool
) -> None:
    pipeline = Pipeline(workspace, [("sql", {"query": "SELECT * REPLACE (ln(a) AS a) FROM t1"}), *STEPS])
    table = pipeline.run("sql", {"query": f"SELECT {columns} FROM t1 WHERE id > 5"}, pipeline.raw).out()
    messages = [warning["message"] for warning in pipeline.predict(table).raw.get("warnings", [])]
    assert ['changed column "a" in the training rows' in message for message in messages] == [True] * is_reported


@pytest.mark.parametrize(
    ("query", "is_reported"),
    [
        ("SELECT id, LN( a ) AS a, b, plan FROM t1 WHERE id > 5", False),
        ("SELECT * REPLACE (log10(a) AS a) FROM t1", True),
        ("SELECT * REPLACE (ln(a) AS a) FROM (SELECT * REPLACE (a + 1 AS a) FROM t1)", True),
    ],
)
def test_a_query_that_computes_a_feature_differently_from_the_training_query_is_reported(
    workspace: Workspace, query: str, is_reported: bool
) -> None:
    pipeline = Pipeline(workspace, [("sql", {"query": "SELECT * REPLACE (ln(a) AS a) FROM t1"}), *STEPS])
    warnings = pipeline.predict(pipeline.run("sql", {"query": query}, pipeline.raw).out()).raw.get("warnings", [])
    assert ['computes column "a" differently' in warning["message"] for warning in warnings] == [True] * is_reported


def test_permutation_importance_takes_raw_rows(workspace: Workspace) -> None:
    pipeline = Pipeline(workspace)
    raw, prepared = (
        pipeline.run("permutation_importance", {"n_repeats": 1}, table, pipeline.model).chart("features")
        for table in (pipeline.raw, pipeline.through(0, 1, 2, 3))
    )
    assert raw == prepared
