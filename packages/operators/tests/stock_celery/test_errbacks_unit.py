import pytest
from celery import Celery
from celery.app.task import Context

from celeriac.errbacks import ErrorCallback, RemoteErrorCallback


@pytest.fixture
def app():
    app = Celery(broker="memory://", set_as_current=False)
    app.sent = []
    app.send_task = lambda name, args, kwargs, **options: app.sent.append((args, options))
    app.task(name="stub", base=RemoteErrorCallback, shared=False)(callback)
    return app


def callback(request, exc, traceback):
    pass


@pytest.mark.parametrize(("options", "shown"), [({}, None), ({"sensitive": True}, "(...)")])
def test_a_stub_sends_any_error_and_hides_that_of_a_sensitive_task(app, options, shown):
    app.task(name="pay", shared=False, **options)(callback)
    app.tasks["stub"](Context(id="1", task="pay"), ValueError({2}, 3), "trace")
    [(args, sent)] = app.sent
    assert args[1:] == ({"exc_type": "ValueError", "exc_module": "builtins", "exc_message": ["{2}", 3]}, "trace")
    assert sent.get("argsrepr") == shown


def test_a_stub_that_reaches_a_python_worker_fails_instead_of_sending_itself_again(app):
    assert "route it" in str(app.tasks["stub"].apply(({}, {}, None)).result)
    assert app.sent == []


def test_a_bound_callback_is_refused(app):
    with pytest.raises(TypeError, match="remove bind=True from bound"):
        app.task(name="bound", base=ErrorCallback, bind=True, shared=False, lazy=False)(callback)
