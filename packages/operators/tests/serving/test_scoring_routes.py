"""`predict`, batch scoring and a request give one score for a cell, whatever type the rest of its file suggests."""

from __future__ import annotations

import pytest

from celeriac.errors import InvalidInput
from celeriac.serving.deployments import Deployment

RELEASES, ANSWERS = {"2.1": 10, "2.10": 500, "3.0": 70, "nightly": 90}, {"TRUE": 4, "FALSE": 0, "maybe": 1}
TRAINING = "release,opted_in,y\n" + 3 * "".join(
    f"{release},{answer},{base + extra}\n" for release, base in RELEASES.items() for answer, extra in ANSWERS.items()
)
TODAY = "release,opted_in\n2.10,TRUE\n2.1,FALSE\n"


class Routes:
    def __init__(self, workspace, training=TRAINING, **reading):
        self.workspace = workspace
        encoded = self.run("one_hot", {}, self.read(training, "training", **reading)).out()
        self.model = self.run("model_linear", {"y_col": "y"}, encoded).out()

    def run(self, name, params, *inputs):
        return self.workspace.run(f"algo_local_{name}", params, *inputs)

    def read(self, content, name="today", **params):
        return self.run("read_file", {"data_id": self.workspace.dataset(name, content), **params}).out()

    def predict(self, table):
        return self.run("model_predict", {}, table, self.model)

    def deploy(self):
        return self.run("model_deploy", {"name": "usage"}, self.model).out()["uri"]


def test_text_that_looks_like_numbers_and_booleans_gets_one_score_on_every_route(workspace):
    routes = Routes(workspace)
    deployment, predicted = routes.deploy(), routes.predict(routes.read(TODAY))
    batch = routes.run("model_batch_predict", {"data_id": "today", "deployment": deployment})
    for result in (predicted, batch):
        assert result.columns()["predict_result"] == pytest.approx([504, 10], abs=0.01)
        assert (result.columns()["release"], result.raw.get("warnings")) == (["2.10", "2.1"], None)
    (answer,) = Deployment.load(deployment).predict([{"release": "2.10", "opted_in": "TRUE"}])
    assert answer["predict_result"] == pytest.approx(504, abs=0.01)


def test_a_number_that_stands_for_two_categories_is_refused_once_its_text_is_lost(workspace):
    routes = Routes(workspace)
    table = routes.run("sql", {"query": "SELECT * FROM t1 ORDER BY opted_in"}, routes.read(TODAY)).out()
    with pytest.raises(InvalidInput, match=r'"release" was text in training.*"2.1" or "2.10".*types'):
        routes.predict(table)


def test_a_value_with_one_known_spelling_gets_its_score_with_a_warning(workspace):
    routes = Routes(workspace)
    scored = routes.predict(workspace.table({"release": [3.0], "opted_in": [True]}))
    assert scored.columns()["predict_result"] == pytest.approx([74], abs=0.01)
    assert [warning["code"] for warning in scored.raw["warnings"]] == ["text_read_as_value"] * 2


def test_a_batch_warns_if_the_tokens_of_its_data_set_hide_a_category(workspace):
    routes = Routes(workspace, "land,y\n" + "NA,1\nDE,2\n" * 9, null_tokens=[""])
    reading = {"delimiter": ",", "decimal": ".", "null_tokens": ["", "NA"], "types": "si", "declared": []}
    data_id = workspace.dataset("today", "land,n\nNA,1\nDE,2\n", reading=reading)
    batch = routes.run("model_batch_predict", {"data_id": data_id, "deployment": routes.deploy()})
    assert [warning["code"] for warning in batch.raw["warnings"]] == ["missing_input", "category_read_as_missing"]
