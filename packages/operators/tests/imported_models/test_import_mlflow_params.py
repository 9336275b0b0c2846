"""MLflow passes the default params of a signature to XGBoost's `predict`, so that call gives the expected answers."""

from __future__ import annotations

import json

import pyarrow as pa
import pytest

from celeriac.imported.model import ImportedModel
from celeriac.runtime.extras import import_extra
from uploads import CODES, MIXED, X, imported

ROWS = MIXED.astype({"species": "category"})


@pytest.fixture
def warnings(monkeypatch):
    found = {}
    monkeypatch.setattr("celeriac.context.Context.warn", lambda _, code, text: found.update({code: text}))
    return found


def fit(kind="XGBRegressor", target=X.petal_width, **options):
    model = getattr(import_extra("xgboost"), kind)(n_estimators=6, n_jobs=1, enable_categorical=True, **options)
    return model.fit(ROWS, target, eval_set=[(ROWS, target[::-1])], verbose=False)


def save(folder, model, **defaults):
    (directory := folder / "model").mkdir()
    model.save_model(directory / "model.ubj")
    params = json.dumps([{"name": name, "default": value} for name, value in defaults.items()])
    facts = {"flavors": {"xgboost": {"data": "model.ubj"}}, "signature": {"params": params}}
    (directory / "MLmodel").write_text(json.dumps(facts))
    return directory


def predict(deployment, field="predict_result"):
    return [answer[field] for answer in deployment.predict(ROWS.to_dict("records"))]


@pytest.mark.parametrize(("rounds", "patience"), [((0, 2), None), ((1, 4), None), ((0, 3), 3)])
def test_the_default_iteration_range_is_applied(workspace, tmp_path, warnings, rounds, patience):
    model = fit(early_stopping_rounds=patience)
    deployment = imported(workspace, save(tmp_path, model, iteration_range=rounds))
    assert predict(deployment) == pytest.approx(model.predict(ROWS, iteration_range=rounds))
    assert not warnings


def test_probabilities_follow_the_range_and_other_params_get_a_warning(workspace, tmp_path, warnings):
    model = fit("XGBClassifier", CODES)
    deployment = imported(workspace, save(tmp_path, model, iteration_range=(0, 2), output_margin=True))
    served = [each["0"] for each in predict(deployment, "probabilities")]
    assert served == pytest.approx(model.predict_proba(ROWS, iteration_range=(0, 2))[:, 0])
    assert warnings["ignored_settings"].startswith("output_margin=True is not applied")


@pytest.mark.parametrize("rounds", [(0, 7), (2, 0), "all"])
def test_a_range_outside_the_model_gets_a_warning(workspace, tmp_path, warnings, rounds):
    model = fit()
    deployment = imported(workspace, save(tmp_path, model, iteration_range=rounds))
    assert predict(deployment) == pytest.approx(model.predict(ROWS))
    assert "iteration_range" in warnings["ignored_settings"]


def test_a_version_that_was_registered_without_the_range_keeps_its_answers(workspace, tmp_path):
    model = fit()
    stored = imported(workspace, save(tmp_path, model, iteration_range=(0, 2))).model
    stored.sidecar["imported"].pop("iteration_range", None)
    older = ImportedModel(stored.uri, stored.sidecar)
    assert older.score(older.matrix(pa.Table.from_pandas(MIXED))).labels == pytest.approx(model.predict(ROWS))
