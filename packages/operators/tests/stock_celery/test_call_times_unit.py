"""The other side: packages/celery/src/call/call-identity.ts."""

import re

import pytest
from celery import Celery, signals

from celeriac import call_times
from celeriac.signing import sign_tasks

TIME = r"\d{13}\.\d{4}"


@pytest.fixture
def app(request):
    signals.before_task_publish.disconnect(call_times._add_time)
    request.addfinalizer(lambda: signals.before_task_publish.disconnect(call_times._add_time))
    app = Celery("app", broker="memory://", set_as_current=False)
    app.conf.task_default_queue = request.node.name
    sign_tasks(app, "k1", "a secret of at least 32 characters")
    return app


def receive(app):
    with app.connection_for_read() as connection:
        message = connection.SimpleQueue(app.conf.task_default_queue).get(timeout=1)
        message.ack()
        return message.headers


def test_equal_calls_get_increasing_times_even_if_the_clock_stands_still(app, monkeypatch):
    monkeypatch.setattr(call_times.time, "time", lambda: 1_700_000_000.0)
    for _ in range(2):
        app.send_task("save", task_id="same")
    first, second = (receive(app)["celeriac_call"] for _ in range(2))
    assert re.fullmatch(TIME, first)
    assert float(first) < float(second)


@pytest.mark.parametrize(("given", "sent"), [("5.0", r"5\.0"), ("- canvas@1", f"{TIME} canvas@1")])
def test_a_given_time_or_instance_stays(app, given, sent):
    app.send_task("save", headers={"celeriac_call": given})
    assert re.fullmatch(sent, receive(app)["celeriac_call"])


def test_a_retry_keeps_the_time_and_another_call_with_the_same_headers_does_not(app):
    @app.task(bind=True, name="save", shared=False)
    def save(self):
        app.send_task("other", headers=self.request.headers)
        self.signature_from_request(retries=1).apply_async()

    save.apply(task_id="first", headers={"celeriac_call": "5.0"}, throw=True)
    assert re.fullmatch(TIME, receive(app)["celeriac_call"])
    assert receive(app)["celeriac_call"] == "5.0"
