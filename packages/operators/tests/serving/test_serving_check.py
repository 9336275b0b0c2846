"""Deploy compares served scores with those of the DAG, and names the steps that a served model cannot repeat."""

from __future__ import annotations

import importlib
import json
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pytest

from celeriac.algorithms import algo_local_model_deploy
from celeriac.artifacts.models import write_model
from celeriac.errors import InvalidInput
from celeriac.serving.check import steps
from celeriac.serving.deployments import Deployment
from celeriac.storage.commit import Outputs
from celeriac.transforms import FillMissing
from workspace import Reference, Result, Workspace

pytestmark = pytest.mark.usefixtures("no_drift_refit")

RANDOM = np.random.default_rng(3)
INCOME = np.sort(RANDOM.lognormal(9.5, 0.6, 200)).round()
Y = (np.log(INCOME) + RANDOM.normal(0, 0.3, 200) > 9.5).astype(int)
RAW = {
    "id": list(range(200)),
    "income": INCOME.tolist(),
    "flag": np.where(RANDOM.random(200) < 0.8, Y, 1 - Y).tolist(),
    "debt": [None if row % 9 == 0 else row % 5 for row in range(200)],
    "y": Y.tolist(),
}
CUSTOM_STEP = """
import numpy as np

def run(ctx):
    frame = ctx.frame(0)
    ctx.write_table(0, eval(ctx.params["code"]))
"""


def install_custom_step(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Adds `algo_local_custom`, which writes the value of the pandas expression `code`."""
    text = {"type": "string", "title": "Code", "x-cn-title": "代码", "description": "An expression over frame."}
    params = {"type": "object", "additionalProperties": False, "properties": {"code": text}}
    manifest = {"deterministic": True, "effects": [], "params": params}
    folder.mkdir()
    (folder / "algo_local_custom.json").write_text(json.dumps(manifest))
    (folder / "algo_local_custom.py").write_text(CUSTOM_STEP)
    monkeypatch.setenv("CELERIAC_ALGORITHMS_DIR", str(folder))


def sql(workspace: Workspace, query: str, *tables: Reference) -> Reference:
    return workspace.run(
        "algo_local_sql", {"query": query}, *(tables or [workspace.table(RAW)]), operator_id="query"
    ).out()


def deploy(workspace: Workspace, table: Reference, features: str = "income flag", **params: Any) -> Result:
    model = workspace.run(
        "algo_local_model_2c_l", {"x_cols": features.split(), "y_col": "y", "solver": "newton-cholesky"}, table
    )
    return workspace.run("algo_local_model_deploy", {"alias": "champion", **params}, model.out())


def outcome(deployed: Result) -> tuple[Any, ...]:
    description = deployed.raw["deployment"]
    check = description["serving_check"]
    return (
        check["status"],
        description["alias"],
        [(f["operator_id"], f["effect"], f["columns"]) for f in check["findings"]],
    )


@pytest.mark.parametrize(
    "query",
    [
        "SELECT * FROM t1 WHERE id % 3 > 0",
        "SELECT y, flag, income FROM t1 ORDER BY y, flag, income DESC",
        "SELECT * FROM t1 UNION ALL SELECT * FROM t1 WHERE y = 1",
        "SELECT * REPLACE (1 - y AS y, CAST(income AS INTEGER) AS income) FROM t1",
        "SELECT * REPLACE (199 - id AS id, debt * 2 AS debt), id + 1 AS other FROM t1",
    ],
)
def test_sql_that_leaves_the_features_alone_passes(workspace: Workspace, query: str) -> None:
    deployed = deploy(workspace, sql(workspace, query))
    assert outcome(deployed) == ("passed", "champion", [])
    assert "warnings" not in deployed.raw


@pytest.mark.parametrize(
    ("query", "column"),
    [
        ("SELECT ln(1 + income) AS income, flag, y FROM t1", "income"),
        ("SELECT * REPLACE (ln(income) AS income) FROM t1 WHERE id > 20 ORDER BY id DESC", "income"),
        ("SELECT ln(income) AS income, flag, y FROM t1 WHERE id > 20", "income"),
        ("SELECT * REPLACE (1 - flag AS flag) FROM t1", "flag"),
        (f"SELECT * REPLACE (if(id = 7, {INCOME[150]}, income) AS income) FROM t1", "income"),
    ],
)
def test_sql_that_rewrites_a_feature_is_named_and_gets_no_alias(workspace: Workspace, query: str, column: str) -> None:
    deployed = deploy(workspace, sql(workspace, query))
    assert outcome(deployed) == ("mismatch", None, [("query", "rewrites", [column])])
    assert deployed.raw["deployment"]["held"] == {"alias": "champion", "reason": "serving_mismatch"}
    assert [warning["code"] for warning in deployed.raw["warnings"]] == ["serving_mismatch", "alias_withheld"]


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ("* EXCLUDE (income), income AS kept", "kept / 1000 AS income", ("mismatch", None, "rewrites")),
        ("* REPLACE (CAST(income AS TEXT) AS income)", "ln(income::DOUBLE) AS income", ("mismatch", None, "rewrites")),
        ("* EXCLUDE (income), income AS kept", "kept AS income", ("warning", "champion", "makes")),
    ],
)
def test_a_feature_that_comes_back_under_its_raw_name_is_compared_with_the_raw_column(
    workspace: Workspace, first: str, second: str, expected: tuple[Any, ...]
) -> None:
    table = workspace.run("algo_local_sql", {"query": f"SELECT {first} FROM t1"}, workspace.table(RAW)).out()
    table = sql(workspace, f"SELECT id, flag, y, {second} FROM t1", table)
    status, alias, findings = outcome(deploy(workspace, table))
    assert (status, alias, findings[0]) == (*expected[:2], ("query", expected[2], ["income"]))


def test_the_reported_difference_is_the_one_that_callers_would_see(workspace: Workspace) -> None:
    table = sql(workspace, "SELECT * REPLACE (ln(income) AS income) FROM t1 WHERE id % 5 = 0")
    deployed = deploy(workspace, table, on_mismatch="warn")
    served, rows = Deployment.load(deployed.out()["uri"]), pa.table(RAW).to_pylist()[::5]
    raw, prepared = (
        np.array([answer["predict_probability"] for answer in served.predict(each)])
        for each in (rows, [row | {"income": float(np.log(row["income"]))} for row in rows])
    )
    assert outcome(deployed)[:2] == ("mismatch", "champion")
    assert deployed.raw["deployment"]["serving_check"]["max_difference"] == pytest.approx(abs(raw - prepared).max())
    with pytest.raises(InvalidInput, match=r'operator "query" \(algo_local_sql\) changes "income"'):
        deploy(workspace, table, on_mismatch="fail")


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("frame.assign(income=frame.income ** 2)", ("mismatch", None, [("custom", "rewrites", ["income"])])),
        ("frame.sample(frac=1, replace=True, random_state=0)", ("passed", "champion", [])),
        ("frame.reindex(range(220)).fillna(frame.iloc[0] + [500, 0.5, 0, 0, 0])", ("passed", "champion", [])),
    ],
)
def test_a_custom_step_in_the_middle_of_the_chain(
    workspace: Workspace, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: str, expected: tuple[Any, ...]
) -> None:
    install_custom_step(tmp_path / "custom", monkeypatch)
    table = workspace.run("algo_local_fill_missing", {}, workspace.table(RAW)).out()
    table = workspace.run("algo_local_custom", {"code": code}, table, operator_id="custom").out()
    table = workspace.run("algo_local_standardize", {"columns": ["income"]}, table).out()
    assert outcome(deploy(workspace, table)) == expected


@pytest.mark.parametrize(
    ("name", "params", "features", "expected"),
    [
        ("standardize", {"columns": ["income"]}, "income", ("mismatch", None, [("first", "rewrites", ["income"])])),
        ("standardize", {"columns": ["income"]}, "flag", ("passed", "champion", [])),
        ("fill_missing", {}, "flag debt", ("warning", "champion", [("first", "fills", ["debt"])])),
        ("one_hot", {"columns": ["flag"]}, "flag_1", ("warning", "champion", [("first", "makes", ["flag_1"])])),
    ],
)
def test_a_transform_before_sql_is_named(
    workspace: Workspace, name: str, params: dict[str, Any], features: str, expected: tuple[Any, ...]
) -> None:
    table = workspace.run(f"algo_local_{name}", params, workspace.table(RAW), operator_id="first").out()
    deployed = deploy(workspace, sql(workspace, "SELECT * FROM t1 WHERE id > 3", table), features)
    assert outcome(deployed) == expected
    for finding in deployed.raw["deployment"]["serving_check"]["findings"]:
        assert finding["message"].endswith("Move it after that step")


def test_joined_and_computed_features_must_come_with_the_request(workspace: Workspace) -> None:
    left, right = workspace.table(RAW), workspace.table({"id": RAW["id"][10:], "age": [row % 40 for row in range(190)]})
    joined = workspace.run("algo_local_join", {"keys": ["id"], "how": "left"}, left, right, operator_id="join").out()
    assert outcome(deploy(workspace, joined)) == ("passed", "champion", [])
    table = sql(workspace, "SELECT *, income / 1000 AS thousands FROM t1 WHERE age IS NOT NULL", joined)
    findings = [("join", "makes", ["age"]), ("query", "makes", ["thousands"])]
    assert outcome(deploy(workspace, table, "flag age thousands")) == ("warning", "champion", findings)


def test_appended_tables_are_each_followed(workspace: Workspace) -> None:
    other = sql(workspace, "SELECT * REPLACE (income / 1000 AS income) FROM t1")
    table = workspace.run("algo_local_append", {}, workspace.table(RAW), other).out()
    assert outcome(deploy(workspace, table)) == ("mismatch", None, [("query", "rewrites", ["income"])])


def test_tables_too_large_to_compare_are_not_called_checked(
    workspace: Workspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(steps, "MOST_SPARK_CELLS", 100)
    table = sql(workspace, "SELECT * FROM t1", workspace.table(RAW, created_by={"algo_name": "algo_dc_read_file"}))
    assert outcome(deploy(workspace, table)) == ("warning", "champion", [("query", "unchecked", ["income", "flag"])])


@pytest.mark.parametrize("rare", [2**60 + 1, -(2**60) - 1])
def test_a_value_that_json_cannot_carry_shows_in_the_scores_even_in_one_row(workspace: Workspace, rare: int) -> None:
    codes = pa.array([0, rare, *RAW["y"][2:]], pa.decimal128(20))
    code = "def run(i, p): return i[0].assign(code=[int(n) % 2 for n in i[0].code])"
    table = workspace.table({"code": codes, "y": RAW["y"]})
    parity = workspace.run("algo_local_python", {"code": code, "row_wise": True}, table)
    assert outcome(deploy(workspace, parity.out(), "code")) == ("mismatch", None, [(None, "differs", ["code"])])


def test_a_model_without_user_code_is_checked_on_its_extremes_and_starts_no_process(
    workspace: Workspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    table = workspace.table(RAW | {"income": [INCOME[0], 1e6, 1.0, *INCOME[3:]]})
    monkeypatch.setattr("sys.executable", "/no/python")
    deployed = deploy(workspace, table, "income")
    check = deployed.raw["deployment"]["serving_check"]
    assert (check["status"], check["rows"]) == ("passed", 52)
    assert [row["input"]["income"] for row in deployed.json("sample.json")["extremes"]] == [1.0, 1e6]


def test_the_work_of_a_deployment_grows_no_faster_than_its_columns(
    workspace: Workspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    wide = {f"c{index}": RANDOM.normal(size=50) for index in range(40)} | {"y": [0, 1] * 25}
    filled = workspace.run("algo_local_fill_missing", {"exclude": ["y"]}, workspace.table(wide)).out()
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, filled).out()
    passes, apply = [], FillMissing.apply
    monkeypatch.setattr(FillMissing, "apply", lambda *given, **named: passes.append(1) or apply(*given, **named))
    monkeypatch.setattr(algo_local_model_deploy, "VERIFIED_CELLS", 80)
    workspace.run("algo_local_model_deploy", {}, model)
    assert len(passes) < 12


SALTED = """
class Salted:
    def predict(self, x):
        return x[:, 0] * (hash("salt") % 10**9)
"""


def test_a_custom_estimator_is_scored_in_a_new_process(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    (workspace.root / "salted_estimator.py").write_text(SALTED)
    monkeypatch.syspath_prepend(workspace.root)
    trained = workspace.run("algo_local_model_linear", {"x_cols": ["flag"], "y_col": "income"}, workspace.table(RAW))
    facts = trained.sidecar() | {"algorithm": "algo_local_salted", "files": ["model.joblib"]}
    outputs = Outputs(workspace.prefix("salted"))
    write_model(outputs.place("0"), importlib.import_module("salted_estimator").Salted(), facts)
    model = {"uri": outputs.uri("0"), "type": "Model"}
    outputs.commit({"outputs": {"0": model}})
    assert outcome(workspace.run("algo_local_model_deploy", {}, model)) == ("mismatch", None, [(None, "differs", [])])
