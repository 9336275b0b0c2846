"""Records that an operator without outputs, such as a command, has done its work."""

from __future__ import annotations

import threading
from concurrent.futures import Future, wait
from contextlib import suppress

from ..context import Context
from ..errors import SoftTimeLimitExceeded
from ..storage import storage, uris

STORE_WAIT_S = 10
NAME = "ran"


def record_finished_work(ctx: Context) -> None:
    """Only an attempt that wrote something is committed, and without a commit a redelivery would do the work again.

    An unreachable store does not hold the result back: at the time limit, a retry would do the work again too.
    """
    if uris.is_local(ctx.outputs.prefix):
        storage.write_bytes(ctx.outputs.place(NAME), b"")
        return
    written: Future[None] = Future()

    def write() -> None:
        try:
            storage.write_bytes(ctx.outputs.uri(NAME), b"")
            written.set_result(None)
        except Exception as error:
            written.set_exception(error)

    # No signal interrupts a request to a store that accepts connections and does not answer.
    threading.Thread(target=write, daemon=True).start()
    with suppress(SoftTimeLimitExceeded):
        wait([written], STORE_WAIT_S)
    if written.done():
        written.result()
        ctx.outputs.place(NAME)
    else:
        ctx.warn("store_unreachable", "the work is done, but the artifact store does not answer, so it has no record")
