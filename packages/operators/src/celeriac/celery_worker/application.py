"""Loads an application as `celery worker` does, and refuses by name what this worker cannot do."""

from collections.abc import Iterator
from difflib import get_close_matches
from typing import Any

from celery import Celery, signals
from celery.app.defaults import DEFAULTS
from celery.app.utils import find_app
from celery.concurrency import prefork
from celery.exceptions import ImproperlyConfigured, SecurityError
from celery.utils.imports import qualname
from celery.utils.nodenames import default_nodename, host_format
from celery.worker.control import Panel

from ..history.calls import add_nesting_header
from ..history.chord_rules import hook_chord_rules
from ..history.chords import hook_failed_chords
from ..history.policies import Policies
from ..history.reused_ids import hook_reused_ids
from ..history.sensitive_calls import SensitiveCalls
from . import Frame, Problems, Refusal
from .bootsteps import list_refused_steps
from .brokers import find_broker_url
from .pools import describe_refusal, find_pool_class, name_pool

# Each of these must keep its default.
REFUSED_SETTINGS = {
    "worker_consumer": "this worker has its own consumer",
    "worker_autoscaler": "this worker has its own autoscaler",
    "worker_agent": "this worker has no agent",
    "worker_pool_start_method": "children are always forked",
    "worker_enable_remote_control": "this worker always obeys remote control",
    "security_key": "Celery's signed messages are not supported",
    "broker_transport": "name the transport in broker_url",
    **{f"broker_{part}": "put it into broker_url" for part in ("host", "port", "user", "password", "vhost")},
}
# With these options, Celery's worker would build its own beat, or purge before the start is known to succeed.
_OWN_OPTIONS = ("beat", "scheduler", "schedule", "purge", "dry_run")


def load_worker(setup: Frame, problems: Problems) -> Any:
    """Builds Celery's own worker, which sends the signals of a start, but starts neither its pool nor its consumer."""
    app = find_app(setup["app"])
    if not isinstance(app, Celery):
        raise Refusal("it is not a Celery application")

    is_dry_run = setup["options"].get("dry_run", False)
    if is_dry_run:
        _mute_start_signals()

    class Worker(app.Worker):  # type: ignore[misc, name-defined]
        def on_init_blueprint(self) -> None:
            # Receivers of `worker_init` have had their say, and no bootstep exists yet.
            steps = app.steps["consumer"]
            # Node.js records the calls, so the history's plugin must not.
            steps -= {step for step in steps if step.__module__.startswith("celeriac.history")}
            problems.extend(_find_problems(self))
            if problems or is_dry_run:
                _use_stock_parts(self)
            super().on_init_blueprint()

        def install_platform_tweaks(self, worker: Any) -> None:
            """Node.js handles the signals of the process."""
            if app.IS_macOS:
                self.macOS_proxy_detection_workaround()

    options = {name: value for name, value in setup["options"].items() if name not in _OWN_OPTIONS}
    options["pool"] = "prefork"
    with problems.collect():
        options["pool"] = find_pool_class(app, options.pop("pool_cls", None), setup)
    if options.pop("disable_prefetch", False):
        app.conf.worker_disable_prefetch = True
    hostname = host_format(default_nodename(options.pop("hostname", None)))
    try:
        worker = Worker(hostname=hostname, use_eventloop=True, quiet=True, **options)
    except (ImproperlyConfigured, SecurityError) as error:
        raise Refusal(" ".join(str(error).split())) from error
    except ImportError:
        # kombu may lack the libraries of a broker that we refuse anyway.
        find_broker_url(app.conf)
        raise
    worker.on_start()
    worker.celeriac_policies = _prepare_history(app)
    hook_chord_rules(app)
    hook_reused_ids(app)
    return worker


def _mute_start_signals() -> None:
    """A dry run may happen beside the real worker, and their receivers take locks or clean up after an earlier one."""
    for signal in (signals.celeryd_init, signals.celeryd_after_setup, signals.worker_init):
        # Modules that are imported later would still connect theirs.
        signal.send = lambda *_, **__: []


def _use_stock_parts(worker: Any) -> None:
    """This worker will never start. Even building a bootstep can remove the liveness file of another."""
    for steps in worker.app.steps.values():
        steps.clear()
    worker.pool_cls = prefork.TaskPool
    worker.consumer_cls, worker.autoscaler_cls = DEFAULTS["worker_consumer"], DEFAULTS["worker_autoscaler"]


def _prepare_history(app: Any) -> Policies:
    if hasattr(app, "celeriac_policies"):
        # The body of a failed chord is never sent, so Node.js cannot record it.
        hook_failed_chords(app, app.celeriac_policies, app.celeriac_history)
        return app.celeriac_policies  # type: ignore[no-any-return]
    policies = Policies(app, 100, ())
    # Without this header, a replacement could be taken for a second delivery of the call that it replaces.
    signals.before_task_publish.connect(add_nesting_header)
    if any(policies.find(name).is_sensitive for name in app.tasks):
        SensitiveCalls(app, policies).connect()
    return policies


def _find_problems(worker: Any) -> Iterator[str]:
    app = worker.app
    if name_pool(worker.pool_cls) is None:
        yield describe_refusal(qualname(worker.pool_cls))
    yield from list_refused_steps(app)
    for name, task in sorted(app.tasks.items()):
        if task.Strategy != "celery.worker.strategy:default":
            yield f"the Strategy of the task {name} is not supported; use a Request class"
    for name, advice in _list_changed(app, REFUSED_SETTINGS):
        yield f"the setting {name} is not supported: {advice}"
    if app.conf.task_protocol == 1 and app.conf.task_serializer != "json":
        yield "task_protocol 1 is supported only with the serializer json"


def list_own_commands() -> list[str]:
    return sorted(name for name, command in Panel.data.items() if not command.__module__.startswith("celery."))


def list_warnings(app: Any) -> Iterator[str]:
    for name, task in sorted(app.tasks.items()):
        # Celery accepts any option, so a misplaced limit would go unnoticed.
        for key in (key for key, value in vars(type(task)).items() if isinstance(value, dict) and key != "celeriac"):
            if key in ("concurrency", "rate", "unique", "debounce") or get_close_matches(key, ["celeriac"], cutoff=0.8):
                yield f"the option {key} of the task {name} has no effect; limits belong in celeriac={{...}}"


def _list_changed(app: Any, settings: dict[str, str]) -> Iterator[tuple[str, str]]:
    for name, advice in settings.items():
        if name in DEFAULTS and app.conf.get(name) != DEFAULTS[name]:
            yield name, advice
