"""Error callbacks in both languages. `start` composes the calls, so that Celery writes their signatures."""

import os
import time

from celery import Celery, chord

from celeriac.errbacks import ErrorCallback, RemoteErrorCallback

URL = os.environ["CELERIAC_TEST_PYTHON_BROKER_URL"]
TRANSPORT = {"global_keyprefix": os.environ["KEY_PREFIX"]}
app = Celery(
    broker=URL,
    backend=URL,
    broker_transport_options=TRANSPORT,
    result_backend_transport_options=TRANSPORT,
)


@app.task(name="py.fail")
def fail(after=None):
    while after and not app.AsyncResult(after).ready():
        time.sleep(0.05)
    raise ValueError("cannot parse")


@app.task(name="py.callback", base=ErrorCallback)
def python_callback(request, exc, traceback, case):
    seen = [case, request.id, type(exc).__name__, str(exc), bool(traceback)]
    app.send_task("node.report", seen, queue="node")


@app.task(name="node.callback", base=RemoteErrorCallback)
def node_callback(request, exc, traceback, case):
    pass


@app.task(name="py.start")
def start(case, names):
    calls = [app.signature(name, queue=name.split(".")[0]) for name in names]
    last = calls[0] if len(calls) == 1 else fail.si()
    last.set(task_id=case)
    last.link_error(python_callback.s(case).set(queue="py"))
    last.link_error(node_callback.s(case).set(queue="node"))
    if len(calls) == 1:
        last.delay()
    else:
        calls[1].args = (calls[0].freeze().id,)
        chord(calls, last).delay()
