"""The Python side of `celeriac worker -A`, which imports no library but Celery. `frames.ts` has the protocol."""

import contextlib
import json
import os
import signal
import sys
import traceback
from collections.abc import Iterator
from typing import Any

from ..runtime.frames import Connection
from ..runtime.system import die_with_parent

Frame = dict[str, Any]


class Refusal(Exception):
    """Its arguments are the problems, one sentence each."""


class Problems(list[str]):
    """The start goes on after a problem, so that one message can name them all."""

    @contextlib.contextmanager
    def collect(self) -> Iterator[None]:
        try:
            yield
        except Refusal as refusal:
            self.extend(refusal.args)


def main() -> None:
    setup = json.loads(os.environ.pop("CELERIAC_CELERY_SETUP"))
    die_with_parent(setup["worker_pid"])
    # A service manager signals every process, but Node.js decides when this one ends. Programs would inherit SIG_IGN.
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGUSR1):
        signal.signal(number, lambda *_: None)
    pool = setup["options"].get("pool_cls")
    # Applications read this to learn that they run in a worker.
    sys.argv[:] = ["celery", "-A", setup["app"], "worker", *(["-P", pool] if pool else [])]
    try:
        from .pools import patch_for_gevent
        from .versions import check_version

        try:
            if pool == "gevent":
                patch_for_gevent()
        finally:
            # A socket from before the patch would block all greenlets.
            link = connect(setup, role="parent")
        check_version()
        from .parent import Parent

        parent = Parent(link, setup)
    except Refusal as refusal:
        link.send("refused", problems=refusal.args)
    except Exception as error:
        traceback.print_exc()
        link.send("refused", problems=[f"{sys.executable} cannot load it; see the {type(error).__name__} above"])
    else:
        parent.serve()


def connect(setup: Frame, **hello: str) -> Connection:
    link = Connection.open(setup["socket"])
    # An application may have set a default timeout, and a child can be idle for longer.
    link.stream.settimeout(None)
    link.send("hello", token=setup["token"], pid=os.getpid(), **hello)
    return link
