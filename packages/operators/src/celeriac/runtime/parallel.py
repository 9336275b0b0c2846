"""Works on several items at once, on the cores that `processors` lends the attempt."""

from __future__ import annotations

import contextvars
from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from typing import TypeVar

from .processors import spare_cores

Item = TypeVar("Item")
Made = TypeVar("Made")


def map_ahead(function: Callable[[Item], Made], items: Iterable[Item], depth: int = 2) -> Generator[Made, None, None]:
    """As `map`: results and errors come in the order of the items. At most `depth` results for each core are held.

    `items` is advanced on the caller's thread, which is the only one that a cancel interrupts.
    """
    cores = spare_cores()
    if cores == 1:
        yield from map(function, items)
        return
    threads = ThreadPoolExecutor(cores)
    coming: deque[Future[Made]] = deque()
    try:
        for item in items:
            # The context holds the local copies of tables and the session of the store.
            coming.append(threads.submit(contextvars.copy_context().run, function, item))
            if len(coming) >= depth * cores:
                yield coming.popleft().result()
        while coming:
            yield coming.popleft().result()
    finally:
        threads.shutdown(cancel_futures=True)


@contextmanager
def start_beside(work: Callable[[], Made], *, is_worthwhile: bool) -> Iterator[Callable[[], Made]]:
    """Yields a function that returns the result. With a spare core, `work` runs during the block."""
    if not is_worthwhile or spare_cores() == 1:
        yield work
        return
    with ThreadPoolExecutor(1) as background:
        yield background.submit(contextvars.copy_context().run, work).result
