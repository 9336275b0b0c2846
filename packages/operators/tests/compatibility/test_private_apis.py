"""The private names of libraries that the package uses still exist, and no feature turns itself off in silence."""

import inspect
import logging
import pickle
import re
import subprocess
import sys
import urllib.request
import warnings
from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import Mock

import kombu
import pandas as pd
import pymysql
import pytest
from celery import Celery
from celery.app.defaults import DEFAULTS
from celery.worker.consumer import Consumer
from celery.worker.request import Request
from sklearn import ensemble, tree

from celeriac.artifacts.models import ModelArtifact
from celeriac.celery_worker import application
from celeriac.errors import NotExplainable
from celeriac.history.attempts import AttemptRecorder
from celeriac.history.policies import Policies
from celeriac.history.sensitive_calls import SensitiveCalls
from celeriac.history.worker_hooks import create_worker_step
from celeriac.imported.pipeline_columns import _encoded
from celeriac.runtime import user_code
from celeriac.serving.explaining.methods import find_method
from celeriac.signing import sign_tasks
from sql_servers import only

# Each of the warnings below fails a test that does not expect it.
pytestmark = pytest.mark.filterwarnings("error::UserWarning:celeriac")

ROWS = {"x": [float(n) for n in range(40)], "y": [0, 1] * 20}


def log_in():
    return "hunter2"


@pytest.fixture
def app():
    with Celery(set_as_current=False, broker="memory://") as app:
        app.task(name="plain", shared=False)(log_in)
        yield app


def start_history(app):
    create_worker_step(Policies(app, "all", ()), Mock())(Mock(app=app, hostname="worker", task_consumer=None))


@pytest.mark.parametrize(("method", "state"), [("terminate", "revoked"), ("cancel", "waiting")])
def test_celery_calls_the_hooks_for_revoked_and_cancelled_tasks(app, monkeypatch, caplog, method, state):
    outcomes = []
    monkeypatch.setattr(AttemptRecorder, "end", lambda _self, _attempt, outcome, **_: outcomes.append(outcome.state))
    start_history(app)
    message = Mock(headers={"id": method, "task": "plain"}, payload=((), {}, {}), delivery_info={}, properties={})
    request = app.tasks["plain"].Request(message, app=app)
    request.time_start = 1
    getattr(request, method)(Mock())
    assert outcomes == [state]
    assert "history" not in caplog.text


def test_celery_has_the_methods_and_settings_that_the_worker_for_python_tasks_names(app):
    """A rename of these would go unnoticed: an override would never be called, and a setting never be refused."""
    for method in ("on_init_blueprint", "install_platform_tweaks", "macOS_proxy_detection_workaround"):
        assert hasattr(app.Worker, method)
    assert hasattr(Consumer, "on_decode_error")
    assert set(application.REFUSED_SETTINGS) <= set(DEFAULTS)


@pytest.mark.parametrize("event", ["revoked", "cancelled"])
def test_the_history_reports_a_missing_hook(app, monkeypatch, caplog, event):
    monkeypatch.delattr(Request, f"_announce_{event}")
    start_history(app)
    assert f"the history will miss {event} tasks" in caplog.text


def test_the_history_finds_a_queue_by_its_consumer_tag_or_warns(app, monkeypatch):
    with app.connection() as connection, connection.Consumer([kombu.Queue("tagged")]) as consumer:
        recorder = AttemptRecorder(Mock(task_consumer=consumer), Policies(app, "all", ()), Mock())
        message = Mock(delivery_info={"consumer_tag": consumer._active_tags["tagged"], "routing_key": "routed"})
        assert recorder._find_queue(message) == "tagged"
        with monkeypatch.context() as patch, pytest.warns(UserWarning, match="_active_tags"):
            patch.delattr(consumer, "_active_tags")
            assert recorder._find_queue(message) == "routed"


def test_signing_refuses_a_kombu_that_would_send_tasks_unsigned(app, monkeypatch):
    monkeypatch.delattr(kombu.Producer, "_publish")
    with pytest.raises(RuntimeError, match="cannot be signed"):
        sign_tasks(app, "key", "s" * 32)


@only("mysql")
@pytest.mark.parametrize("is_renamed", [False, True])
def test_mysql_lifts_the_read_timeout_after_connecting_or_warns(db, monkeypatch, is_renamed):
    timeouts = []

    class Session(pymysql.Connection):
        def __init__(self, **settings):
            super().__init__(**settings)
            if is_renamed:
                del self._read_timeout

        def query(self, sql, unbuffered=False):
            count = super().query(sql, unbuffered)
            if unbuffered:
                timeouts.append(self._sock.gettimeout())
            return count

    monkeypatch.setattr(pymysql, "connect", Session)
    with pytest.warns(UserWarning, match="_read_timeout") if is_renamed else nullcontext():
        assert db.read("SELECT 1 AS n").columns() == {"n": [1]}
    assert set(timeouts) == {None}


def test_the_categories_of_histogram_boosting_are_read_or_reported_as_unknown():
    rows = pd.DataFrame({"x": ROWS["x"], "city": pd.Categorical(["Bonn", "Graz"] * 20)})
    model = ensemble.HistGradientBoostingRegressor(max_iter=2, categorical_features=["city"]).fit(rows, ROWS["y"])
    assert [column.categories for column in _encoded(model, list(rows))] == [["Bonn", "Graz"]]
    assert find_method(model).contribute(rows, 0).sum(axis=1) == pytest.approx(model.predict(rows))

    del model._preprocessor
    with pytest.warns(UserWarning, match="_preprocessor"):
        assert list(_encoded(model, list(rows))) == []
    with pytest.raises(NotExplainable, match="version of scikit-learn"):
        find_method(model)


def test_only_the_ensembles_of_plain_trees_take_float32():
    kinds = [tree.DecisionTreeRegressor, *(getattr(ensemble, name) for name in ensemble.__all__)]
    models = {kind.__name__: object.__new__(kind) for kind in kinds if hasattr(kind, "predict")}
    found = {name for name, each in models.items() if ModelArtifact.takes_float32.fget(SimpleNamespace(estimator=each))}
    families = ["RandomForest", "ExtraTrees", "GradientBoosting"]
    paired = {family + task for family in families for task in ("Classifier", "Regressor")}
    assert found == {*paired, "IsolationForest", "DecisionTreeRegressor"}


def test_the_compiled_loss_of_a_boosted_model_is_not_taken_for_user_code():
    model = ensemble.GradientBoostingClassifier(n_estimators=1).fit([[0], [1]], [0, 1])
    with user_code.refuse(), user_code.watch_pickles():
        pickle.loads(pickle.dumps(model))


@pytest.mark.parametrize(
    ("name", "params"),
    [
        ("kmeans", {"n_clusters": 2, "n_init": 1}),
        ("kmeans", {"n_clusters": 2, "n_init": 1, "mini_batch": True, "max_iter": 1}),
        ("model_hist_gbdt", {"y_col": "y", "n_estimators": 1}),
    ],
)
def test_a_fit_warns_only_if_its_progress_cannot_be_read(workspace, monkeypatch, capsys, name, params):
    def read_log():
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            workspace.run(f"algo_local_{name}", params, workspace.table(ROWS))
        return " ".join([*capsys.readouterr(), *(str(each.message) for each in caught)])

    assert "are not reported" not in read_log()
    for module in [each for each in sys.modules if re.match(r"sklearn\.(cluster|ensemble)\.", each)]:
        monkeypatch.setattr(sys.modules[module], "print", lambda *_, **__: print("other words"), raising=False)
    assert "are not reported" in read_log()


def test_python_has_the_undocumented_names_that_tasks_need():
    code = """
import atexit, linecache
from celeriac.runtime import fork_state, output
output.reset_warnings()
linecache.cache["<code>"] = (4, None, ["line"], "<code>")
atexit.register(print, linecache.getline("<code>", 1))
fork_state.run_exit_handlers()
print("end")
"""
    assert subprocess.check_output([sys.executable, "-c", code], text=True).split() == ["line", "end"]


def test_urllib_reads_the_proxies_of_macos_through_the_same_names():
    """`_scproxy` exists only on macOS, but urllib's source is the same everywhere."""
    assert "from _scproxy import _get_proxy_settings, _get_proxies" in inspect.getsource(urllib.request)


def test_the_import_hook_of_pytest_is_recognised_by_its_module():
    assert any(type(finder).__module__.startswith("_pytest.") for finder in sys.meta_path)


def test_the_result_of_a_sensitive_task_is_hidden_in_the_log_line_that_celery_writes(app, caplog):
    task = app.task(name="login", shared=False, sensitive=True)(log_in)
    logger, hiding = logging.getLogger("celery.app.trace"), SensitiveCalls(app, Policies(app, "all", ()))
    logger.addFilter(hiding)
    try:
        with caplog.at_level(logging.INFO, logger.name):
            task.apply()
    finally:
        logger.removeFilter(hiding)
    assert "***" in caplog.text
    assert "hunter2" not in caplog.text
