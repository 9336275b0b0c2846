import json
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from celery import Celery, chain, group
from celery.exceptions import ChordError
from celery.utils.saferepr import saferepr

from celeriac import history
from celeriac.history import sender
from celeriac.history.chords import describe_unreached
from celeriac.history.display import CallDisplay
from celeriac.history.find_secrets import Call
from celeriac.history.policies import Policies, Sampler

PACKAGES = Path(__file__).parents[3]


def pay(user=None, card=None):
    pass


def display(args=(), kwargs=None, *, embed=None, redact=(), **options):
    app = Celery(set_as_current=False)
    app.task(name="task", shared=False, **options)(pay)
    app.task(name="private", shared=False, sensitive=True)(pay)
    policies = Policies(app, 100, redact)
    kwargs = kwargs or {}
    headers = {"argsrepr": saferepr(args, 1024), "kwargsrepr": saferepr(kwargs, 1024)}
    return CallDisplay(Call(headers, args, kwargs, embed), policies.find("task"), policies, keeps_message=True)


def test_the_plugin_loads_no_scientific_library():
    code = "import sys, celeriac.history; print(sorted({'numpy', 'pandas', 'pyarrow', 'sklearn'} & set(sys.modules)))"
    assert subprocess.check_output([sys.executable, "-c", code], cwd=PACKAGES / "operators" / "src").strip() == b"[]"


def test_secret_looking_keys_are_masked_but_the_message_is_kept():
    shown = display(("ada",), {"login": {"API-Key": "abcdef", "max_tokens": 5}, "url": "amqp://u:pw@host"})
    assert shown.describe_arguments() == {
        "args": "('ada',)",
        "kwargs": "{'login': {'API-Key': '***', 'max_tokens': 5}, 'url': 'amqp://u:***@host'}",
    }
    assert shown.secrets.withheld is None


def test_passwords_inside_texts_and_the_secrets_of_the_worker_are_masked(monkeypatch):
    monkeypatch.setenv("OPENAI_APIKEY", "w0rker-own-key")
    shown = display(("postgres://db/x?user=u&password=hunter2", "Uid=u;Pwd=hunter2"))
    assert shown.describe_arguments()["args"] == "('postgres://db/x?user=u&password=***', 'Uid=u;Pwd=***')"
    assert shown.describe_result("'w0rker-own-key'") == {"result": "'***'"}
    assert "w0rker" not in json.dumps(shown.describe_failure(KeyError("w0rker-own-key"), "w0rker-own-key"))


@pytest.mark.parametrize(
    "result",
    [
        {"echo": "it's 4111\n1111"},
        {"padding": "x" * 990, "echo": "it's 4111\n1111" * 3},
        {"card": {"number": "4111 other"}},
        {"card": {"number": "4111 other", "when": object()}},
    ],
)
def test_a_redacted_value_is_masked_in_results_and_errors(result):
    shown = display(("ada", "it's 4111\n1111"), history={"redact": ["Card"]})
    assert shown.secrets.withheld == "redacted"
    for length in range(990, 1040):
        assert "4111" not in shown.describe_result(saferepr(result, length))["result"]
    assert "4111" not in json.dumps(shown.describe_failure(KeyError("it's 4111\n1111"), "it's 4111\n1111"))


def test_a_message_is_withheld_if_it_carries_the_arguments_of_a_sensitive_task():
    assert display(embed={"chain": [{"task": "private", "args": ["x"]}]}).secrets.withheld == "redacted"
    assert display(embed={"chain": [{"task": "private", "args": []}]}).secrets.withheld is None


def test_a_task_with_a_misspelt_option_is_treated_as_sensitive(caplog):
    assert display(("ada",), history={"redcat": ["user"]}).describe_arguments()["args"] == "(...)"
    assert "task task has invalid history options" in caplog.text


def test_large_arguments_are_cut_and_not_mistaken_for_hidden_ones():
    shown = display(([{"id": index, "name": f"näme {index}", "share": 0.5} for index in range(20_000)],))
    text = shown.describe_arguments()["args"]
    assert text.startswith("([{'id': 0, 'name': 'näme 0'")
    assert len(text) == 1024


@pytest.mark.parametrize("options", [{"sample": -1}, {"sample": "some"}, {"redact": "card"}])
def test_invalid_options_are_rejected(options):
    with pytest.raises(ValueError, match="must be"):
        history.install(Celery(set_as_current=False), **options)


def test_each_name_has_its_own_sample_in_each_second(monkeypatch):
    sampler = Sampler()
    monkeypatch.setattr("time.time", lambda: 10.5)
    assert [sampler.admit(name, 2) for name in "aaab"] == [True, True, False, True]
    monkeypatch.setattr("time.time", lambda: 11.0)
    assert sampler.admit("a", 2)


def test_a_silent_broker_is_waited_for_once_and_fills_only_a_bounded_buffer():
    # The server never accepts, so the handshake gets no answer. The sender's thread ends with its process.
    code = """
import sys
from celery import Celery
from celeriac.history import sender
sender.FLUSH_TIMEOUT_S = 0.1
records = sender.Sender(Celery(broker=sys.argv[1]), "history")
records.add({"id": "first"})
records.flush()
sender.FLUSH_TIMEOUT_S = 3600
records.flush()
record = {"id": "x" * 10_000}
print(sum(records.add(record, may_drop=True) for _ in range(5_000)), sum(records.add(record) for _ in range(5_000)))
"""
    with socket.create_server(("127.0.0.1", 0)) as server:
        command = [sys.executable, "-c", code, f"amqp://127.0.0.1:{server.getsockname()[1]}"]
        printed = subprocess.check_output(command, cwd=PACKAGES / "operators" / "src", timeout=60)
    sampled, failures = map(int, printed.split())
    assert 0 < sampled < failures
    assert sampled + failures <= sender.BUFFER_BYTES // 10_000


def test_the_names_that_the_engine_shows_for_an_operator_hide_nothing():
    policies = Policies(Celery(set_as_current=False), 100, ())

    def show(errbacks):
        call = Call({"argsrepr": "[]", "kwargsrepr": "{'day': …}"}, (), {"day": "monday"}, {"errbacks": errbacks})
        return CallDisplay(call, policies.undeclared, policies).describe_arguments()["kwargs"]

    assert show([{"task": "celeriac.task_failed", "args": []}]) == "{'day': 'monday'}"
    assert show(None) == "{...}"


@pytest.mark.parametrize("name", ["pay.number", "card*"])
def test_paths_and_patterns_are_rejected(name):
    with pytest.raises(ValueError, match="not paths or patterns"):
        history.install(Celery(set_as_current=False), redact=[name])
    assert display(("ada",), history={"redact": [name]}).describe_arguments()["args"] == "(...)"


@pytest.mark.parametrize(
    ("error", "shown"),
    [
        (ChordError("Dependency 7f-a raised ValueError('4111')"), "Dependency 7f-a raised ValueError"),
        (ChordError("Callback error: EncodeError('4111')"), "Callback error: EncodeError"),
        (ChordError("ValueError('4111')"), "a member raised ValueError"),
        (ChordError("4111"), "the chord failed"),
    ],
)
def test_the_calls_after_a_failed_chord_name_its_cause_and_none_of_its_values(error, shown):
    app = Celery(set_as_current=False)
    a, b, c, d = (app.signature(name).set(task_id=f"id-{name}") for name in "abcd")
    records = describe_unreached(group(a, chain(b, c)).set(chain=[dict(d)]), error)
    assert [(each["id"], each["name"]) for each in records] == [(f"id-{name}", name) for name in "abcd"]
    assert {each["exception_message"] for each in records} == {shown}


@pytest.mark.parametrize(
    "copy", ["s3cret%2Fab%2Bc+d%3D", "s3cret%2Fab%2Bc%20d%3D", "czNjcmV0L2FiK2MgZD0=", "zx81-token"]
)
def test_an_encoded_copy_of_a_secret_argument_is_masked(copy):
    shown = display((), {"token": "s3cret/ab+c d=", "login": "Bearer zx81-token"})
    assert shown.describe_log(f"GET /find/{copy}") == "GET /find/***"
    assert shown.describe_failure(OSError(f"{copy} failed"), None)["exception_message"] == "*** failed"
