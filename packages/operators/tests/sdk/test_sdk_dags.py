"""`@dag`, `@operator` and `ops`, up to the document. test/e2e/projects/python-sdk.e2e.ts runs such documents."""

import datetime
import inspect
import pickle
import runpy
import subprocess
import sys
from pathlib import Path
from typing import Annotated, Literal, NamedTuple

import numpy as np
import pandas as pd
import pytest
import yaml

import celeriac
from celeriac import DagError, Dataset, Model, Report, current_run, dag, operator, ops

DATA = Dataset(7, "orders", 3, [])


def document_of(function):
    return yaml.safe_load(dag(function).to_yaml())


def details_of(function):
    return document_of(function)["dag"]["operator_details"]


@operator(requirements=["holidays==0.60"], row_wise=True, retries=2)
def add_flag(orders: pd.DataFrame, limit: float = 1.5) -> pd.DataFrame:
    """Marks large orders."""
    return orders.assign(large=orders["amount"] > limit)


@operator(target="y")
class Centre:
    def __init__(self, column: str = "amount"):
        self.column = column

    def fit(self, frame):
        self.mean = frame[self.column].mean()
        return self

    def transform(self, frame):
        return frame.assign(**{self.column: frame[self.column] - self.mean})


def test_a_dag_compiles_to_a_document_in_plain_names():
    @dag(schedule="0 2 * * *")
    def churn(min_auc: float = 0.75):
        train, test = ops.split(add_flag(DATA), test=0.2, group="customer_id")
        model = ops.hist_gbdt(train, target="churned")
        report = ops.evaluate(ops.predict(test, model), target="churned")
        ops.deploy(model, report, name="churn", when=report.auc > min_auc)

    source = churn.to_yaml()
    assert source.startswith(
        """\
name: churn
schedule: 0 2 * * *
parameters:
  min_auc: {type: number, default: 0.75}
dag:
  operator_rels:
    read_file: [add_flag]
    add_flag: [split]
    split:
    - {target: hist_gbdt, source_index: 0, target_index: 0}
    - {target: predict, source_index: 1, target_index: 0}
    hist_gbdt: [predict, deploy]
"""
    )
    details = yaml.safe_load(source)["dag"]["operator_details"]
    assert details["split"] == {"algo_name": "split", "params": {"test": 0.2, "group": "customer_id"}}
    assert details["deploy"]["when"] == "evaluate.auc > parameters.min_auc"
    step = details["add_flag"]
    assert (step["algo_name"], step["retries"], step["params"]["requirements"]) == ("python", 2, ["holidays==0.60"])
    assert churn.to_yaml() == source


def test_operators_stay_callable_and_picklable_outside_a_dag():
    frame = pd.DataFrame({"amount": [1.0, 3.0]})
    assert add_flag(frame, limit=2)["large"].tolist() == [False, True]
    centre = Centre("amount").fit(frame)
    assert isinstance(centre, Centre)
    assert centre.transform(frame)["amount"].tolist() == [-1, 1]
    assert list(inspect.signature(Centre).parameters) == ["column"]
    assert add_flag.__doc__ == "Marks large orders."
    assert pickle.loads(pickle.dumps(add_flag)) is add_flag
    assert pickle.loads(pickle.dumps(centre)).mean == 2


class Parts(NamedTuple):
    good: pd.DataFrame
    counts: dict[str, int]


def test_hints_and_the_docstring_give_the_ports_and_the_schema():
    @operator
    def check(
        rows,
        model: Model,
        since: datetime.date,
        earlier: Report | None = None,
        mode: Literal["a", "b"] | None = None,
        names: "list[str]" = ["x"],  # noqa: B006
        share: Annotated[float, "From 0 to 1."] = float("inf"),
        scale=1,
    ) -> Parts:
        """Checks the rows
        twice.

        Args:
            since (date): The first day,
                inclusive.
        :param mode: How to check.

        scale : float
            A factor.
        """

    params = details_of(lambda: check(DATA, ops.load_model(model="m"), datetime.date(2026, 1, 31)))["check"]["params"]
    assert params["inputs"] == [
        "rows",
        {"name": "model", "type": "Model"},
        {"name": "earlier", "type": "Report", "required": False},
    ]
    assert params["outputs"] == ["good", {"name": "counts", "type": "Report"}]
    assert params["params"] == {"since": "2026-01-31"}
    mode = {"type": ["string", "null"], "enum": ["a", "b", None], "description": "How to check.", "default": None}
    assert params["schema"] == {
        "title": "check",
        "description": "Checks the rows twice.",
        "required": ["since"],
        "properties": {
            "since": {"type": "string", "description": "The first day, inclusive."},
            "mode": mode,
            "names": {"type": "array", "items": {"type": "string"}, "default": ["x"]},
            "share": {"type": "number", "description": "From 0 to 1."},
            "scale": {"type": "number", "description": "A factor.", "default": 1},
        },
    }


def test_a_class_passes_its_fit_on_through_a_transform_port():
    def fitted():
        train, test = ops.split(DATA)
        Centre(test, Centre(train, column="x").transform, id="again")

    document = document_of(fitted)["dag"]
    assert document["operator_rels"]["Centre"] == [{"target": "again", "source_index": 1, "target_index": 1}]
    params = document["operator_details"]["Centre"]["params"]
    assert (params["params"], params["target"]) == ({"column": "x"}, "y")


def test_arguments_become_parameters_that_fit_into_strings_and_conditions():
    def sales(data: Dataset, day: datetime.date = current_run.due_date, region: Literal["eu", "us"] = "eu", n=3):
        rows = ops.sql(data, query=f"FROM t1 WHERE day = {day} AND region = {region!r}", id="my-rows")
        when = ((np.float64(2) * rows.rows >= n) | rows.rows.is_null()) & ~current_run.is_draft & (region != "o'k")
        ops.sample(data, rows=n, when=when).after(rows).options(timeout=datetime.timedelta(minutes=1))

    document = document_of(sales)
    assert document["parameters"] == {
        "data": {"type": "integer"},
        "day": {"type": "date", "default": "${{ run.due_date }}"},
        "region": {"type": "string", "enum": ["eu", "us"], "default": "eu"},
        "n": {"type": "number", "default": 3},
    }
    read, rows, sample = document["dag"]["operator_details"].values()
    assert read["params"] == {"dataset": "${{ parameters.data }}"}
    assert (
        rows["params"]["query"] == "FROM t1 WHERE day = ${{ parameters.day }} AND region = '${{ parameters.region }}'"
    )
    assert (sample["depends_on"], sample["timeout"]) == (["my-rows"], 60)
    assert sample["when"] == (
        """((((2.0 * "my-rows.rows") >= parameters.n) OR ("my-rows.rows" IS NULL)) AND (NOT run.is_draft)) """
        "AND (parameters.region <> 'o''k')"
    )


def test_repeated_nested_and_custom_operators_get_their_own_ids():
    @dag
    def inner(rows, share=0.5):
        return ops.sample(rows, fraction=share)

    document = document_of(lambda: ops["algo_mine"](inner(inner(DATA), 0.1), ops["other"]()[1], k=1))["dag"]
    assert list(document["operator_details"]) == ["read_file", "sample", "sample_2", "other", "mine"]
    assert document["operator_rels"]["other"] == [{"target": "mine", "source_index": 1, "target_index": 1}]


def test_strings_that_yaml_1_2_reads_as_numbers_are_quoted():
    source = dag(lambda: ops.select_columns(DATA, include=["1e3", "09", "0o7", "no", "a\u2028b"])).to_yaml()
    assert """["1e3", "09", "0o7", 'no', "a\\Lb"]""" in source


@operator
def takes_tuple(rows: pd.DataFrame, pair: set[int] = (1, 2)): ...


@pytest.mark.parametrize(
    ("function", "message"),
    [
        (lambda: ops.describe(ops.split(DATA)), "split has first (Table), second (Table); unpack them"),
        (lambda: ops.predict(DATA), "predict needs its input model, a Model"),
        (lambda: ops.describe(pd.DataFrame()), "not a DataFrame; pass client.upload(frame)"),
        (lambda: ops.load_model("churn"), "pass parameters by name"),
        (lambda: 1 if ops.describe(DATA).rows > 1 else 2, "pass the condition as when="),
        (lambda: ops.sample(DATA).dropna(), "move this code into an @operator"),
        (lambda n=1: ops.sample(DATA, rows=n + 1), "use arithmetic only in when="),
        (lambda: ops.sample(DATA, fraction=float("nan")), "the parameter fraction of sample cannot be nan"),
        (lambda: ops.sample(DATA).options(retry=1), "there is no setting retry"),
        (lambda: ops.sample(DATA, id="read_file"), "the id 'read_file' is taken"),
        (lambda: add_flag(DATA, limt=1), "unexpected keyword argument 'limt'"),
        (lambda: takes_tuple(DATA), "the parameter pair cannot have the type set[int]"),
        (lambda region=None: 1, "region=None cannot be a parameter"),
        (lambda: None, "calls no operator"),
    ],
)
def test_a_mistake_is_named_with_the_users_line(function, message):
    with pytest.raises(DagError) as caught:
        dag(function).compile()
    assert message in caught.value.reason
    assert caught.value.place.endswith(f"test_sdk_dags.py, line {function.__code__.co_firstlineno}")


def test_ops_complete_and_document_themselves():
    assert {"split", "logistic_regression", "spark_split"} <= set(dir(ops))
    assert list(inspect.signature(ops.split).parameters)[:3] == ["table", "split_type", "test"]
    with pytest.raises(AttributeError, match='did you mean "hist_gbdt"'):
        ops.hist_gdbt  # noqa: B018


def test_the_stub_of_ops_is_current():
    script = runpy.run_path(str(Path(__file__).parents[4] / "scripts" / "generate_ops_stub.py"))
    assert script["STUB"].read_text() == script["write_stub"](), "run scripts/generate_ops_stub.py"


def test_the_package_loads_no_sdk_and_the_sdk_loads_no_library():
    program = """
import sys
before = set(sys.modules)
import celeriac
assert [name for name in sys.modules if name.startswith("celeriac.")] == ["celeriac.moved", "celeriac.runtime"]
from celeriac import *
Client("http://127.0.0.1:1")
print(*{name.partition(".")[0] for name in sys.modules.keys() - before} - sys.stdlib_module_names)
"""
    sources = Path(celeriac.__file__).parents[1]
    assert subprocess.check_output([sys.executable, "-c", program], cwd=sources, text=True) == "celeriac\n"


def test_the_display_of_a_dag_escapes_the_users_text():
    html = dag(name="<b>")(lambda: ops.sample(DATA, id="<img>"))._repr_html_()
    assert "<b>" not in html and "<img>" not in html
    assert "&lt;img&gt;</text>" in html
