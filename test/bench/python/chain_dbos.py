"""The chain benchmark on DBOS: a workflow enqueues each step and waits for its result.

python chain_dbos.py DATABASE_URL LOG_FILE POLLING_S [wake]

The queue and the wait for a result both poll every POLLING_S. With `wake`, the workflow also wakes the queue after each
enqueue, which works only because both are in one process. For each line `{"steps": N}` of the input, it runs a chain
and prints its seconds.
"""

import json
import logging
import sys
import time

from dbos import DBOS

log = logging.getLogger("chain")


@DBOS.workflow()
def step(number: int) -> int:
    log.info("step %d", number)
    return number + 1


@DBOS.workflow()
def chain(steps: int, polling_s: float, wakes: bool) -> int:
    number = 0
    for _ in range(steps):
        handle = queue.enqueue(step, number)
        if wakes:
            DBOS.wake_queue(queue.name)
        number = handle.get_result(polling_interval_sec=polling_s)
    return number


def time_chain(steps: int, polling_s: float, wakes: bool) -> float:
    started = time.perf_counter()
    if chain(steps, polling_s, wakes) != steps:
        raise RuntimeError("a step was lost")
    return time.perf_counter() - started


if __name__ == "__main__":
    url, log_file, polling_s, *flags = sys.argv[1:]
    log.addHandler(logging.FileHandler(log_file))
    log.setLevel(logging.INFO)
    log.propagate = False
    DBOS(
        config={
            "name": "chain",
            "system_database_url": url,
            "log_level": "WARNING",
            "enable_otlp": False,
        }
    )
    DBOS.launch()
    queue = DBOS.register_queue(
        "steps", polling_interval_sec=float(polling_s), on_conflict="always_update"
    )
    for line in sys.stdin:
        steps = json.loads(line)["steps"]
        print(time_chain(steps, float(polling_s), "wake" in flags), flush=True)
    DBOS.destroy()
