"""One-hot encoding, in a table and in front of a served model."""

from __future__ import annotations

import datetime

import pytest

from celeriac.errors import InvalidInput
from celeriac.serving.deployments import Deployment
from workspace import Workspace

ALGO = "algo_local_one_hot"


def test_text_columns_become_one_column_per_value(workspace: Workspace) -> None:
    fitted = workspace.run(ALGO, {}, workspace.table({"c": ["红", "a", None], "n": [1, 2, 3]}))
    assert fitted.columns() == {"n": [1, 2, 3], "c_a": [0, 1, 0], "c_红": [1, 0, 0]}
    applied = workspace.run(ALGO, {}, workspace.table({"c": ["new", "a"]}), fitted.out(1))
    assert applied.columns() == {"c_a": [0, 1], "c_红": [0, 0]}


def test_the_first_value_can_be_dropped_and_the_original_kept(workspace: Workspace) -> None:
    columns = {"n": [10.0, 2.0, 2.5], "b": [True, False, True]}
    params = {"columns": ["n", "b"], "drop_first": True, "keep_original": True}
    made = {"n_2.5": [0, 0, 1], "n_10": [1, 0, 0], "b_true": [1, 0, 1]}
    assert workspace.run(ALGO, params, workspace.table(columns)).columns() == columns | made


@pytest.mark.parametrize(
    ("columns", "params", "message"),
    [
        ({"c": ["a", "b", "c"]}, {"max_values": 2}, '"c" has more than 2 values'),
        ({"c": ["a"], "c_a": [1]}, {}, 'already has a column "c_a"'),
        ({"c": ["a_b"], "c_a": ["b"]}, {}, 'both give a column "c_a_b"'),
        ({"c": ["a", None]}, {"unknown": "error"}, "the first in row 1"),
        ({"c": [None]}, {}, "missing in every row"),
        ({"c": [1]}, {}, "no text columns"),
        ({"c": [float("inf")]}, {"columns": ["c"]}, "infinite"),
        ({"c": [datetime.date(2020, 1, 1)]}, {"columns": ["c"]}, '"c" is datetime'),
    ],
)
def test_what_cannot_be_encoded_is_refused(workspace: Workspace, columns: dict, params: dict, message: str) -> None:
    with pytest.raises(InvalidInput, match=message):
        workspace.run(ALGO, params, workspace.table(columns))


def test_a_deployment_takes_the_raw_column(workspace: Workspace) -> None:
    encoded = workspace.run(ALGO, {"drop_first": True}, workspace.table({"c": [*"abcabc"], "y": [1.0, 5, 7] * 2}))
    model = workspace.run("algo_local_model_linear", {"y_col": "y"}, encoded.out())
    served = Deployment.load(workspace.run("algo_local_model_deploy", {"runtime": "native"}, model.out()).out()["uri"])
    assert [(each["name"], each["type"], each["nullable"]) for each in served.signature] == [("c", "string", True)]
    answers = served.predict([["c"], ["b"], ["new"], [None]])
    assert [answer["predict_result"] for answer in answers] == pytest.approx([7, 5, 1, 1])
