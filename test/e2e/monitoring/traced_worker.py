"""A stock Celery worker with its instrumentation, for `traces.slow.ts`. It prints its spans."""

import os

from celery import Celery
from kombu import Exchange, Queue
from opentelemetry import trace
from opentelemetry.instrumentation.celery import CeleryInstrumentor
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import ConsoleSpanExporter, SimpleSpanProcessor

STOCK, CELERY = (
    os.environ["CELERIAC_QUEUE_PREFIX"] + name for name in ("stock", "celery")
)

provider = TracerProvider()
out = os.fdopen(os.dup(1), "w")
provider.add_span_processor(
    SimpleSpanProcessor(
        ConsoleSpanExporter(
            out=out, formatter=lambda span: span.to_json(indent=None) + "\n"
        )
    )
)
trace.set_tracer_provider(provider)
CeleryInstrumentor().instrument()
app = Celery(broker=os.environ["CELERIAC_AMQP_URL"])
queues = [
    Queue(name, Exchange("", no_declare=True), name, no_declare=True)
    for name in (STOCK, CELERY)
]
app.conf.update(
    worker_enable_remote_control=False, task_queues=queues, task_default_queue=CELERY
)


@app.task(name="stock")
def stock():
    app.send_task("leaf")


app.worker_main(
    [
        "-q",
        "worker",
        "-Q",
        STOCK,
        "-P",
        "solo",
        "--without-mingle",
        "--without-gossip",
        "--without-heartbeat",
    ]
)
