"""Evaluations warn about leakage from the lineage of their table, and only then."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import numpy as np
import pytest

from celeriac.manifests import registry
from workspace import Reference, Result, Workspace

ROWS = 120
TREES = {"y_col": "y", "x_cols": ["a", "b"], "n_estimators": 2}
BINS = {"y_col": "y", "columns": ["a", "b"]}
BALANCE = {"method": "oversample", "stratify": "y"}
FOLDS = {"algorithm": "algo_local_model_naive_bayes", "y_col": "y", "x_cols": ["a", "b"], "folds": 2, "n_jobs": 1}


def noise(seed: int = 0) -> dict[str, list[Any]]:
    random = np.random.default_rng(seed)
    return {
        "id": list(range(ROWS)),
        "shop": [row // 10 for row in range(ROWS)],
        "a": random.normal(size=ROWS).tolist(),
        "b": random.normal(size=ROWS).tolist(),
        "y": [int(row % 4 == 0) for row in range(ROWS)],
    }


class Pipeline:
    def __init__(self, space: Workspace, **task: Any) -> None:
        self._space, self._task, self._count = space, task, 0
        self.raw = space.table(noise())

    def run(self, name: str, params: dict[str, Any], *inputs: Reference) -> Result:
        self._count += 1
        operator = f"{name}{self._count}"
        prefix = f"{self._space.uri}/runs/{self._task.get('run_id', 'run-1')}/{operator}/1"
        return self._space.run(
            f"algo_local_{name}", params, *inputs, operator_id=operator, output_prefix=prefix, **self._task
        )

    def step(self, name: str, params: dict[str, Any], *inputs: Reference) -> Reference:
        return self.run(name, params, *inputs).out()

    def other_file(self) -> Reference:
        return self._space.table(noise(1))

    def sql(self, query: str, *inputs: Reference) -> Reference:
        return self.step("sql", {"query": query}, *inputs)

    def split(self, table: Reference, **params: Any) -> tuple[Reference, Reference]:
        parts = self.run("split_data", {"ext1": 0.5, **params}, table)
        return parts.out(0), parts.out(1)

    def evaluate(self, training: Reference, held: Reference, model: Reference | None = None) -> Result:
        scored = self.step("model_predict", {}, held, model or self.step("model_forest", TREES, training))
        return self.run("model_eval", {"y_col": "y"}, scored)


def list_warnings(result):
    """The features are noise, so a model rightly fails to beat its baseline."""
    return [each for each in result.raw.get("warnings", []) if each["code"] != "no_better_than_baseline"]


def codes(result: Result) -> list[str]:
    return [warning["code"] for warning in list_warnings(result)]


def binned_after_split(p: Pipeline) -> Result:
    training, held = p.split(p.raw)
    bins = p.run("binning", BINS, training)
    return p.evaluate(bins.out(), p.step("binning", BINS, held, bins.out(1)))


def balanced_after_split(p: Pipeline) -> Result:
    training, held = p.split(p.raw)
    return p.evaluate(p.step("sample", BALANCE, training), held)


def joined_with_training_means(p: Pipeline) -> Result:
    training, held = p.split(p.raw)
    means = p.sql("SELECT shop, avg(a) AS mean FROM t1 GROUP BY shop", training)
    return p.evaluate(*(p.step("join", {"keys": ["shop"], "how": "left"}, part, means) for part in (training, held)))


def rest_of_a_sample(p: Pipeline) -> Result:
    training = p.step("sample", {"fraction": 0.5}, p.raw)
    return p.evaluate(training, p.sql("FROM t1 EXCEPT FROM t2 ORDER BY id", p.raw, training))


def by_sql(p: Pipeline, table: Reference) -> Result:
    return p.evaluate(p.sql("FROM t1 WHERE id < 80", table), p.sql("FROM t1 WHERE id >= 80", table))


def searched(p: Pipeline, split: dict[str, Any], **folds: Any) -> Result:
    training, held = p.split(p.raw, **split)
    model = p.step("param_search", FOLDS | {"space": {"var_smoothing": [1e-9]}} | folds, training)
    return p.evaluate(training, held, model)


CORRECT: dict[str, Callable[[Pipeline], Result]] = {
    "binning after the split": binned_after_split,
    "oversampling after the split": balanced_after_split,
    "a lookup table made of the training rows": joined_with_training_means,
    "the rest of a sample": rest_of_a_sample,
    "a split in SQL": lambda p: by_sql(p, p.raw),
    "two files": lambda p: p.evaluate(p.step("sample", BALANCE, p.raw), p.other_file()),
    "the same split twice": lambda p: p.evaluate(p.split(p.raw)[0], p.split(p.raw)[1]),
    "scaling first": lambda p: p.evaluate(*p.split(p.step("standardize", {"columns": ["a"]}, p.raw))),
    "bins that ignore labels": lambda p: p.evaluate(*p.split(p.step("binning", BINS | {"output": "index"}, p.raw))),
    "undersampling first": lambda p: p.evaluate(*p.split(p.step("sample", BALANCE | {"method": "undersample"}, p.raw))),
    "folds that repeat binning": lambda p: p.run("cross_validate", FOLDS, p.step("binning", BINS, p.raw)),
    "folds that repeat oversampling": lambda p: p.run("cross_validate", FOLDS, p.step("sample", BALANCE, p.raw)),
    "search and split by group": lambda p: searched(p, {"group_col": "shop"}, group_col="shop"),
    "search and split by time": lambda p: searched(p, {"time_col": "id"}, time_col="id"),
}


@pytest.mark.parametrize("build", CORRECT.values(), ids=CORRECT)
def test_a_correct_pipeline_gets_no_warning(workspace: Workspace, build: Callable[[Pipeline], Result]) -> None:
    assert codes(build(Pipeline(workspace))) == []


def fitted_on_all_rows_beside_the_split(p: Pipeline) -> Result:
    bins = p.run("binning", BINS, p.raw).out(1)
    return p.evaluate(*(p.step("binning", BINS, part, bins) for part in p.split(p.raw)))


def behind_a_join(p: Pipeline) -> Result:
    shops = p.sql("SELECT range AS shop, range * 2 AS size FROM range(11)")
    return p.evaluate(*p.split(p.sql("FROM t2 JOIN t1 USING (shop)", shops, p.step("binning", BINS, p.raw))))


def behind_sql(p: Pipeline, name: str, params: dict[str, Any]) -> Reference:
    return p.sql("FROM t1 WHERE id > 0", p.step(name, params, p.raw))


SELECTION = {"y_col": "y", "columns": ["a", "b"], "method": "f_test", "k": 2}
LEAKY: dict[str, tuple[Callable[[Pipeline], Result], str]] = {
    "binning first": (lambda p: p.evaluate(*p.split(p.step("binning", BINS, p.raw))), '"binning1" was fitted'),
    "selection, then SQL": (
        lambda p: p.evaluate(*p.split(behind_sql(p, "select_features", SELECTION))),
        '"select_features1" was fitted',
    ),
    "binning, then a split in SQL": (lambda p: by_sql(p, p.step("binning", BINS, p.raw)), '"binning1"'),
    "binning, then a join": (behind_a_join, '"binning2"'),
    "a wired transform": (fitted_on_all_rows_beside_the_split, '"binning1"'),
    "oversampling first": (lambda p: p.evaluate(*p.split(p.step("sample", BALANCE, p.raw))), '"sample1" was run'),
    "a bootstrap first": (
        lambda p: p.evaluate(*p.split(p.step("sample", {"fraction": 1, "replace": True}, p.raw))),
        '"sample1" was run',
    ),
    "oversampling in SQL": (
        lambda p: p.evaluate(*p.split(p.sql("FROM t1 UNION ALL FROM t1 WHERE y = 1", p.raw))),
        '"sql1" was run',
    ),
    "oversampling by append": (
        lambda p: p.evaluate(*p.split(p.step("append", {}, p.raw, p.sql("FROM t1 WHERE y = 1", p.raw)))),
        '"append2" was run',
    ),
    "folds behind binning and SQL": (
        lambda p: p.run("cross_validate", FOLDS, behind_sql(p, "binning", BINS)),
        '"binning1" was fitted',
    ),
    "folds without refit": (
        lambda p: p.run("cross_validate", FOLDS | {"refit_steps": False}, p.step("binning", BINS, p.raw)),
        '"binning1"',
    ),
    "a search behind oversampling and SQL": (
        lambda p: p.run("param_search", FOLDS | {"space": {"var_smoothing": [1e-9]}}, behind_sql(p, "sample", BALANCE)),
        '"sample1" was run',
    ),
    "a search by group, held out at random": (lambda p: searched(p, {}, group_col="shop"), "Set group_col"),
    "a search by time, held out at random": (lambda p: searched(p, {}, splitting="time"), "Set time_col"),
}


@pytest.mark.parametrize(("build", "told"), LEAKY.values(), ids=LEAKY)
def test_leakage_is_reported_with_its_cause(
    workspace: Workspace, build: Callable[[Pipeline], Result], told: str
) -> None:
    [warning] = list_warnings(build(Pipeline(workspace)))
    assert warning["code"] == "leakage"
    assert told in warning["message"]


ON_TRAINING_ROWS: dict[str, Callable[[Pipeline], Result]] = {
    "the same table": lambda p: p.evaluate(p.raw, p.raw),
    "trained on all rows": lambda p: p.evaluate(p.raw, p.split(p.raw)[1]),
    "evaluated on all rows": lambda p: p.evaluate(p.split(p.raw)[0], p.sql("FROM t1", p.raw)),
    "two different draws": lambda p: p.evaluate(p.split(p.raw)[0], p.split(p.raw, seed=1)[1]),
    "both parts appended": lambda p: p.evaluate(p.step("append", {}, *p.split(p.raw)), p.split(p.raw)[1]),
    "importance": lambda p: p.run("permutation_importance", {}, p.raw, p.step("model_forest", TREES, p.raw)),
}


@pytest.mark.parametrize("build", ON_TRAINING_ROWS.values(), ids=ON_TRAINING_ROWS)
def test_an_evaluation_on_training_rows_says_so(workspace: Workspace, build: Callable[[Pipeline], Result]) -> None:
    result = build(Pipeline(workspace))
    assert codes(result) == ["evaluated_on_training_rows"]
    assert result.sidecar()["warnings"] == result.raw["warnings"]


def test_two_reads_of_one_file_are_the_same_rows(workspace: Workspace) -> None:
    lines = [",".join(map(str, row)) for row in zip(*noise().values(), strict=True)]
    workspace.dataset("7", "\n".join([",".join(noise()), *lines]))
    p = Pipeline(workspace)
    first, second = (p.step("read_file", {"data_id": 7, **more}) for more in ({}, {"columns": ["a", "b", "y"]}))
    assert codes(p.evaluate(first, second)) == ["evaluated_on_training_rows"]


def test_the_warning_survives_cache_hits(workspace: Workspace) -> None:
    def run(run_id: str, **evaluation: Any) -> Result:
        p = Pipeline(workspace, run_id=run_id, cache={"dag": "d", "refresh": False})
        training, held = p.split(p.step("binning", BINS, p.raw))
        scored = p.step("model_predict", {}, held, p.step("model_forest", TREES | {"random_state": 0}, training))
        return p.run("model_eval", {"y_col": "y", **evaluation}, scored)

    results = [run("first"), run("second"), run("third", bins=5)]
    assert [result.raw["reuse"]["kind"] for result in results] == ["miss", "hit", "miss"]
    assert [codes(result) for result in results] == [["leakage"]] * 3


def test_custom_steps_carry_the_lineage_and_add_to_it(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CELERIAC_ALGORITHMS_DIR", str(workspace.root))
    manifest = registry.find("algo_local_pass_through").manifest | {
        "algo_name": "algo_local_mine",
        "category": "feature",
    }
    manifest["params"] = {"type": "object", "properties": {"y_col": {"type": ["string", "null"], "default": None}}}
    (workspace.root / "algo_local_mine.json").write_text(json.dumps(manifest))
    (workspace.root / "algo_local_mine.py").write_text("def run(ctx):\n    ctx.write_table(0, ctx.frame(0)[1:])\n")
    p = Pipeline(workspace)
    assert codes(p.evaluate(*p.split(p.step("mine", {}, p.raw)))) == []
    assert codes(p.evaluate(*p.split(p.step("mine", {}, p.step("binning", BINS, p.raw))))) == ["leakage"]
    assert codes(p.evaluate(*p.split(p.step("mine", {"y_col": "y"}, p.raw)))) == ["leakage"]


@pytest.mark.parametrize("views", [[], [0, 1]], ids=["file", "view"])
@pytest.mark.parametrize("other_views", [[], [0, 1]], ids=["file", "view"])
def test_warnings_do_not_depend_on_how_rows_are_stored(workspace, monkeypatch, views, other_views):
    monkeypatch.setenv("CELERIAC_LARGE_TABLE_ROWS", "1")
    p = Pipeline(workspace)

    def split(table: Reference, view_ports: list[int]) -> tuple[Reference, Reference]:
        scaled = workspace.run("algo_local_standardize", {"columns": ["a"]}, table, view_ports=view_ports).out()
        parts = workspace.run("algo_local_split_data", {"ext1": 0.5, "shuffle": False}, scaled, view_ports=view_ports)
        assert parts.out().get("view", False) == bool(view_ports)
        return parts.out(0), parts.out(1)

    training, (same, held) = split(p.raw, views)[0], split(p.raw, other_views)
    assert codes(p.evaluate(training, same)) == ["evaluated_on_training_rows"]
    assert codes(p.evaluate(training, held)) == []
    # The same mask takes other rows from a table in another order.
    assert codes(p.evaluate(training, split(p.sql("FROM t1 ORDER BY id DESC", p.raw), other_views)[0])) == []


def fitted(body: str, labels: str = "", **params: Any) -> dict[str, Any]:
    transform = "def transform(rows, state): return rows.assign(a=rows.a * 2)"
    return {"code": f"def fit(rows{labels}): return {body}\n{transform}", **params}


def plain(body: str, **params: Any) -> dict[str, Any]:
    unused = "def other(rows): return rows.groupby('shop').y.mean()"
    return {"code": f"LABEL = 'y'\n{unused}\ndef make(rows, **p): {body}", "function": "make", "params": params}


@pytest.mark.parametrize(
    "params",
    [
        fitted("rows.y.mean()"),
        fitted("y.mean()", ", y", target="y"),
        plain("return rows.assign(a=rows.groupby('shop').y.transform('mean'))"),
        plain("shops = rows.groupby('shop'); return rows.assign(a=rows.shop.map(shops[LABEL].mean()))"),
        plain("return rows.assign(a=rows[p['of']].groupby(rows.shop).transform('mean'))", of="y"),
        plain("return rows.assign(a=rows.shop.map(other(rows)))[1:]"),
    ],
)
def test_a_python_operator_that_learns_from_labels_must_follow_the_split(workspace, params):
    p = Pipeline(workspace)
    made = p.step("python", params, p.raw)
    for result in (p.evaluate(*p.split(made)), p.run("cross_validate", FOLDS | {"refit_steps": False}, made)):
        [warning] = list_warnings(result)
        assert '"python1" may have been fitted on the labels' in warning["message"]
    training, held = p.split(p.raw)
    assert codes(p.evaluate(p.step("python", params, training), held)) == []


@pytest.mark.parametrize(
    "params",
    [
        fitted("rows.a.mean()", ", y=None", target="y"),
        fitted("rows.drop(columns='y').mean()"),
        plain("rows = rows[rows.y >= 0]; return rows.assign(a=rows.groupby('shop').b.transform('mean'))"),
        plain("return rows.assign(a=rows.groupby('shop').y.shift(1).fillna(0))"),
        plain("print(rows.groupby('shop').y.mean()); return rows.assign(a=rows.a * 2)"),
        plain("return rows.assign(y=rows.groupby('id').y.transform('min') ^ 1)"),
    ],
)
def test_a_python_operator_that_only_handles_labels_gets_no_warning(workspace, params):
    p = Pipeline(workspace)
    assert codes(p.evaluate(*p.split(p.step("python", params, p.raw)))) == []


@pytest.mark.parametrize(
    ("seed", "is_coarse", "expected"),
    [(0, False, ["evaluated_on_training_rows"]), (1, False, []), (1, True, [])],
    ids=["moved on", "new rows", "equal by chance"],
)
def test_a_model_of_an_earlier_run_is_recognised_by_its_rows(workspace, seed, is_coarse, expected):
    def read(columns, rows):
        return workspace.table({n: np.sign(columns[n][rows]) if is_coarse else columns[n][rows] for n in "aby"})

    earlier, later = Pipeline(workspace, run_id="earlier"), Pipeline(workspace, run_id="later")
    training = earlier.split(earlier.step("standardize", {"columns": ["b"]}, read(noise(), slice(110))))[0]
    model = earlier.step("model_forest", TREES, earlier.step("standardize", {"columns": ["a"]}, training))
    assert codes(later.evaluate(*later.split(read(noise(seed), slice(10, None))), model)) == expected
