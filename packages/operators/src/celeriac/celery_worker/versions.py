"""Decides whether this worker can use the installed Celery. It imports none of it until it is asked."""

import inspect
import pkgutil
import re
import sys
from collections.abc import Iterator

from . import Refusal

OLDEST, NEWEST_TESTED = (5, 4), (5, 7)

# The private names of Celery that this package uses. A function is listed with the parameters that it is given.
PRIVATE_NAMES: dict[str, str | None] = {
    "celery._state:_task_stack": None,
    "celery.app.trace:LOG_RECEIVED": None,
    "celery.app.amqp:AMQP._producer_pool": None,
    "celery.app.base:Celery._local": None,
    "celery.app.base:Celery._get_backend": "self",
    "celery.app.base:Celery._pool": None,
    "celery.app.base:_task_stack": None,
    "celery.app.task:Task.request_stack": None,
    "celery.app.task:_task_stack": None,
    "celery.app.trace:_task_stack": None,
    "celery.app.trace:build_tracer": "name task loader hostname app monotonic",
    "celery.app.trace:fast_trace_task": None,
    "celery.app.trace:task_has_custom": "task attr",
    "celery.apps.worker:install_cry_handler": "",
    "celery.apps.worker:Worker.install_platform_tweaks": "self worker",
    "celery.apps.worker:Worker.on_close": "self",
    "celery.apps.worker:Worker.on_consumer_ready": "self consumer",
    "celery.apps.worker:Worker.on_init_blueprint": "self",
    "celery.apps.worker:Worker.on_start": "self",
    "celery.beat:Service.get_scheduler": "self",
    "celery.beat:Service.start": "self embedded_process",
    "celery.backends.base:BaseKeyValueStoreBackend._get_task_meta_for": "self task_id",
    "celery.backends.redis:RedisBackend._unpack_chord_result": "self tup decode",
    "celery.canvas:_chain.apply_async": "self",
    "celery.canvas:_chord.apply_async": "self",
    "celery.concurrency.prefork:process_destructor": "pid exitcode",
    "celery.concurrency.prefork:process_initializer": "app hostname",
    "celery.utils.imports:load_extension_class_names": "namespace",
    "celery.worker.consumer:Consumer.on_decode_error": "self message exc",
    "celery.worker.consumer:Consumer.on_invalid_task": "self body message exc",
    "celery.worker.consumer:Consumer.on_unknown_task": "self body message exc",
    "celery.worker.control:Panel.data": None,
    "celery.worker.heartbeat:Heart": "timer eventer interval",
    "celery.worker.request:Request._context": None,
    "celery.worker.request:Request.execute_using_pool": "self pool",
    "celery.worker.request:Request.on_failure": "self exc_info",
    "celery.worker.request:Request.on_timeout": "self soft timeout",
    "celery.worker.request:Request.revoked": "self",
    "celery.worker.request:Request.terminate": "self pool signal",
    "celery.worker.request:create_request_cls": "base task pool hostname eventer app",
    "celery.worker.state:active_requests": None,
    "celery.worker.state:revoked": None,
    "celery.worker.state:revoked_stamps": None,
    "celery.worker.state:task_ready": "request",
    "celery.worker.strategy:hybrid_to_proto2": "message body",
    "celery.worker.strategy:proto1_to_proto2": "message body",
}


def check_version() -> None:
    """Refuses an older Celery or another major version, and a newer one that has changed what we use."""
    try:
        from celery import __version__ as text
    except ImportError:
        raise Refusal(f"{sys.executable} has no Celery; activate its environment, or use --python") from None
    version = tuple(int(number) for number in re.findall(r"\d+", text)[:2])
    advice = "install Celery {}.{} to {}.{}".format(*OLDEST, *NEWEST_TESTED)
    if version < OLDEST or version[0] != NEWEST_TESTED[0]:
        raise Refusal(f"Celery {text} is not supported; {advice}")
    changed = list(list_changed_names()) if version > NEWEST_TESTED else []
    if changed:
        raise Refusal(f"Celery {text} has changed {', '.join(changed)}; upgrade Celeriac, or {advice}")


def list_changed_names() -> Iterator[str]:
    for name, parameters in PRIVATE_NAMES.items():
        try:
            found = pkgutil.resolve_name(name)
            if parameters is not None:
                inspect.signature(found).bind(**dict.fromkeys(parameters.split()))
        except (ImportError, AttributeError, TypeError):
            yield name.replace(":", ".")
