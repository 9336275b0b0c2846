"""The rules for ids and chords that Celeriac adds to a result backend."""

import pytest
from celery import Celery, signals, states
from celery.app.task import Context
from celery.backends.cache import CacheBackend
from celery.backends.redis import RedisBackend
from celery.exceptions import ChordError

from celeriac.history.chord_rules import SETTLED_OPTION, hook_chord_rules
from celeriac.history.reused_ids import hook_reused_ids


def make_app(base, url):
    """The hooks wrap the backend's class, so each test has its own."""
    own_class = type("Backend", (base,), {"__init__": lambda self, app, **_: base.__init__(self, app=app, url=url)})
    app = Celery(backend=own_class, set_as_current=False)
    hook_chord_rules(app)
    hook_reused_ids(app)
    return app


@pytest.mark.parametrize(("redelivered", "kept"), [(False, "second"), (True, "first")])
def test_only_a_new_call_replaces_the_success_of_its_id(redelivered, kept):
    app = make_app(CacheBackend, "memory://")

    @app.task(bind=True, shared=False)
    def store(task):
        task.request.delivery_info["redelivered"] = redelivered
        app.backend.mark_as_done(task.request.id, "second")
        app.backend.store_result(task.request.id, None, "LATE")

    app.backend.mark_as_done(f"id-{kept}", "first")
    store.apply(task_id=f"id-{kept}", throw=True)
    assert app.backend.get_task_meta(f"id-{kept}", cache=False)["result"] == kept


@pytest.mark.parametrize("is_reused", [False, True])
def test_an_attempt_does_not_overwrite_the_success_of_its_quick_retry(is_reused):
    app, task_id = make_app(CacheBackend, "memory://"), f"quick-{is_reused}"

    @app.task(bind=True, shared=False)
    def overtaken(task):
        if task.request.retries:
            return app.backend.mark_as_done(task_id, "retried")
        signals.before_task_publish.send(task.name, headers={"id": task_id, "retries": 1}, properties={}, body=None)
        task.apply(task_id=task_id, retries=1, throw=True)
        return app.backend.mark_as_retry(task_id, KeyError(), None)

    if is_reused:
        app.backend.mark_as_done(task_id, "earlier")
    overtaken.apply(task_id=task_id, throw=True)
    assert app.backend.get_task_meta(task_id, cache=False)["result"] == "retried"


def test_a_settled_chord_gets_each_outcome_from_the_parts_in_redis():
    class Collected(RedisBackend):
        def on_chord_part_return(self, request, state, result):
            part = self.encode([1, request.id, state, self.encode_result(result, state)])
            return self._unpack_chord_result(part, self.decode)

    app = make_app(Collected, "redis://127.0.0.1:1")
    settled, usual = (Context(id="a", chord={"options": options}) for options in ({SETTLED_OPTION: True}, {}))
    outcome = app.backend.on_chord_part_return(settled, states.FAILURE, KeyError("no"))
    assert outcome == {"status": "rejected", "reason": {"type": "KeyError", "message": "no"}}
    with pytest.raises(ChordError):
        app.backend.on_chord_part_return(usual, states.FAILURE, KeyError("no"))


@pytest.mark.parametrize(("is_revoked", "state"), [(True, states.REVOKED), (False, states.FAILURE)])
def test_a_chord_fails_unless_its_body_was_revoked(is_revoked, state):
    app = make_app(CacheBackend, "memory://")
    body = app.signature("body").set(task_id=f"body-{state}")
    if is_revoked:
        app.backend.mark_as_revoked(body.id)
    try:
        raise ChordError("a member was revoked")
    except ChordError as error:
        app.backend.chord_error_from_stack(body, error)
    assert app.backend.get_state(body.id) == state
