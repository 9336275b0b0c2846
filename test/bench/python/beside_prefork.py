"""Measures `celeriac worker -A` beside Celery's prefork worker, with the same application and number of children.

    npm run bench python-tasks -- [--broker redis|rabbitmq] [--rounds 3] [--calls 20000] [--trips 1000] [--delayed 100000]

The workers take turns, and each round starts them again. It needs Linux, which reports the memory that processes share.
"""

import argparse
import contextlib
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

from celery import Celery

HERE = Path(__file__).parent
COMMANDS = {
    "prefork": [
        sys.executable,
        "-m",
        "celery",
        "-q",
        "-A",
        "beside_prefork",
        "worker",
        "--without-gossip",
        "--without-mingle",
    ],
    "celeriac": [
        "node",
        str(HERE.parents[2] / "apps/cli/bin/celeriac.cjs"),
        "worker",
        "-A",
        "beside_prefork",
    ],
}
COMMANDS["celeriac"] += [
    "--http-port",
    "0",
    "--log-level",
    "error",
    "--python",
    sys.executable,
]

app = Celery("beside_prefork", backend=os.environ.get("TEST_REDIS_URL"))
app.conf.update(result_expires=60, worker_proc_alive_timeout=60)


@app.task(name="nothing", ignore_result=True)
def nothing():
    pass


@app.task(name="clock")
def clock():
    return time.time()


def read_memory_mib(pid):
    """The proportional set size of a process and its descendants, which counts a shared page once."""
    lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    own = (
        next(int(line.split()[1]) for line in lines if line.startswith("Pss:")) / 1_024
    )
    children = [
        each
        for path in Path(f"/proc/{pid}/task").glob("*/children")
        for each in path.read_text().split()
    ]
    return own + sum(map(read_memory_mib, children))


@contextlib.contextmanager
def run_worker(subject, queue, children):
    with tempfile.TemporaryDirectory() as folder:
        env = {
            **os.environ,
            "C_FORCE_ROOT": "1",
            "PYTHONWARNINGS": "ignore",
            "CELERIAC_DATA_DIR": folder,
        }
        command = [*COMMANDS[subject], "-Q", queue, "-c", str(children)]
        worker = subprocess.Popen(command, cwd=HERE, env=env, stdout=subprocess.DEVNULL)
        try:
            yield worker
        finally:
            worker.terminate()
            worker.wait()


def send(count, queue, **options):
    with app.producer_or_acquire() as producer:
        for _ in range(count):
            nothing.apply_async(queue=queue, producer=producer, **options)


def measure(subject, options):
    queue = f"bench-{uuid.uuid4().hex}"
    # The queue is full before the worker starts. Two calls read the clock, the first of them after a warm-up.
    send(options.calls // 4, queue)
    first = clock.apply_async(queue=queue)
    send(options.calls, queue)
    last = clock.apply_async(queue=queue)
    with run_worker(subject, queue, options.children) as worker:
        figures = {"calls_per_s": options.calls / (last.get(600) - first.get(600))}
        trips = []
        for _ in range(options.trips):
            started = time.perf_counter()
            clock.apply_async(queue=queue).get(60)
            trips.append(time.perf_counter() - started)
        figures["round_trip_ms"] = statistics.median(trips) * 1_000
        figures["memory_mib"] = read_memory_mib(worker.pid)
        if options.is_last_round and options.delayed:
            send(options.delayed, queue, countdown=3_600)
            clock.apply_async(queue=queue).get(1_200)
            # Node.js gives memory back when it has been idle for a while.
            time.sleep(options.idle)
            figures["delayed_adds_mib"] = (
                read_memory_mib(worker.pid) - figures["memory_mib"]
            )
    return figures


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--broker", choices=["redis", "rabbitmq"], default="redis")
    for name, default in {
        "rounds": 3,
        "calls": 20_000,
        "trips": 1_000,
        "delayed": 100_000,
        "children": 2,
        "idle": 30,
    }.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    os.environ["CELERY_BROKER_URL"] = os.environ[
        "TEST_REDIS_URL" if options.broker == "redis" else "TEST_AMQP_URL"
    ]
    seen = {subject: {} for subject in COMMANDS}
    for turn in range(options.rounds):
        options.is_last_round = turn == options.rounds - 1
        for subject in sorted(COMMANDS, reverse=turn % 2 == 1):
            figures = measure(subject, options)
            print(f"round {turn + 1}, {subject}: {figures}", file=sys.stderr)
            for name, value in figures.items():
                seen[subject].setdefault(name, []).append(value)
    for name in seen["celeriac"]:
        medians = {
            subject: round(statistics.median(seen[subject][name]), 2)
            for subject in COMMANDS
        }
        ratio = (
            round(medians["celeriac"] / medians["prefork"], 2)
            if medians["prefork"]
            else None
        )
        line = {"bench": "python-tasks", "broker": options.broker, "figure": name}
        rounds = {f"{subject}_rounds": seen[subject][name] for subject in COMMANDS}
        print(json.dumps({**line, **medians, "ratio": ratio, **rounds}))


if __name__ == "__main__":
    main()
