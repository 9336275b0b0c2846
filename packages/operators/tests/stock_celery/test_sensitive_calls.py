"""Runs a Celery worker with the history plugin in a process of its own, because Celery's signals are global."""

import json
import subprocess
import sys

PROGRAM = """
import json, logging, sys
from celery import Celery, chord, signals
from celery.contrib.testing.worker import start_worker
import celeriac.history

app = Celery(broker="memory://", backend="cache+memory://", broker_transport_options={"polling_interval": 0.01})
celeriac.history.install(app, record_calls=False)
secret = "geheim-" + "4111"
sent = []
signals.after_task_publish.connect(lambda headers, **_: sent.append([headers["task"], headers["argsrepr"]]), weak=False)

@app.task(name="fetch", sensitive=True)
def fetch():
    return secret

@app.task(name="echo")
def echo(value):
    return value

@app.task(name="fail")
def fail(value):
    raise ValueError(value)

with start_worker(app, pool="solo", perform_ping_check=False, loglevel="INFO"):
    results = [
        (fetch.s() | echo.s() | fail.s()).delay().get(propagate=False, interval=0.01).args[0],
        chord([fetch.s(), echo.s("last")], echo.s()).delay().get(interval=0.01),
        chord([echo.s("open")], echo.s()).delay().get(interval=0.01),
    ]
print(json.dumps({"results": results, "sent": sent}), file=sys.__stdout__)
"""


def test_what_follows_a_sensitive_task_is_marked_and_kept_out_of_the_log():
    ended = subprocess.run([sys.executable, "-c", PROGRAM], capture_output=True, text=True, timeout=120, check=False)
    assert ended.returncode == 0, ended.stderr
    report = json.loads(ended.stdout)
    assert report["results"] == ["geheim-4111", ["geheim-4111", "last"], ["open"]]
    assert "geheim" not in json.dumps(report["sent"])
    assert ["echo", "(['open'],)"] in report["sent"]
    assert "geheim" not in ended.stderr
    assert "ValueError(***)" in ended.stderr
    assert "['open']" in ended.stderr
