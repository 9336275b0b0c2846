"""A pickle that other versions of the libraries wrote answers as it did, or says that it may not."""

from importlib import metadata

import pytest
import sklearn
from sklearn.linear_model import LogisticRegression

from celeriac.errors import InvalidInput
from celeriac.serving.loaded_deployments import LoadedDeployments
from celeriac.steps import libraries

pytestmark = pytest.mark.usefixtures("no_drift_refit")

ROWS = {"size": [float(n % 9) for n in range(60)], "y": [int(n % 9 + n % 4 > 6) for n in range(60)]}


@pytest.fixture
def stored(workspace):
    table = workspace.table(ROWS)
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, table)
    return table, model.out(), workspace.run("algo_local_model_deploy", {"name": "m"}, model.out()).out()["uri"]


def upgrade(monkeypatch, library):
    real = metadata.version
    monkeypatch.setattr(metadata, "version", lambda name: "99.0" if name == library else real(name))
    assert libraries.find_version(library) == "99.0"


def invert_probabilities(monkeypatch):
    real = LogisticRegression.predict_proba
    monkeypatch.setattr(LogisticRegression, "predict_proba", lambda model, x: real(model, x)[:, ::-1])


def predict(uri):
    return LoadedDeployments().predict(uri, [{"size": 3}], None)


def test_a_version_that_repeats_its_stored_answers_serves_without_a_warning(stored, monkeypatch):
    before = predict(stored[2])
    upgrade(monkeypatch, "scikit-learn")
    assert predict(stored[2]) == before


@pytest.mark.parametrize("library", ["scikit-learn", "numpy"])
def test_a_version_that_answers_differently_is_refused(stored, monkeypatch, library):
    upgrade(monkeypatch, library)
    invert_probabilities(monkeypatch)
    with pytest.raises(InvalidInput, match=f"answers its stored sample differently, because {library} is 99.0, not"):
        predict(stored[2])


def test_a_pickle_that_does_not_load_names_the_version_that_wrote_it(stored, monkeypatch):
    upgrade(monkeypatch, "scikit-learn")
    monkeypatch.delattr("sklearn.linear_model._logistic.LogisticRegression")
    with pytest.raises(InvalidInput, match=f"scikit-learn is 99.0, not {sklearn.__version__}"):
        predict(stored[2])


def test_an_operator_warns_of_a_trained_model_which_has_no_sample_to_check(workspace, stored, monkeypatch):
    table, model, _ = stored

    def list_codes(*call):
        return [warning["code"] for warning in workspace.run(*call).raw.get("warnings", [])]

    calls = [("algo_local_model_predict", {}, table, model), ("algo_local_model_deploy", {"name": "m"}, model)]
    assert not any("version_changed" in list_codes(*call) for call in calls)
    upgrade(monkeypatch, "scikit-learn")
    assert all("version_changed" in list_codes(*call) for call in calls)
