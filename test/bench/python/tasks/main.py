"""Measures `celeriac worker -A` beside Celery's pools, Dramatiq and Taskiq, with the same number of Python processes.

    npm run bench python-tasks -- [--broker redis|rabbitmq] [--only nothing,gevent] [--rounds 3] [--calls 20000]

The workers take turns, and each turn starts one again. It needs Linux, which reports the memory that processes share.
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
from dataclasses import asdict, dataclass, field
from pathlib import Path

HERE = Path(__file__).parent
PEER_PYTHON = os.environ.get("BENCH_PEER_PYTHON", "")
CELERIAC = HERE.parents[3] / "apps/cli/bin/celeriac.cjs"


@dataclass
class Subject:
    app: str
    python: str
    command: list[str]
    env: dict[str, str] = field(default_factory=dict)


def ours(flags):
    own = ["--http-port", "0", "--log-level", "error", "--python", sys.executable]
    command = ["node", str(CELERIAC), "-A", "on_celery", "worker", *own]
    return Subject("on_celery", sys.executable, [*command, *flags.split()])


def celery(flags):
    line = f"-m celery -q -A on_celery worker --without-gossip --without-mingle --without-heartbeat {flags}"
    return Subject("on_celery", sys.executable, [sys.executable, *line.split()])


def dramatiq(threads):
    line = f"-m dramatiq on_dramatiq -p 2 -t {threads} --log-file {os.devnull}"
    env = {"dramatiq_queue_prefetch": "128"}
    return Subject("on_dramatiq", PEER_PYTHON, [PEER_PYTHON, *line.split()], env)


def taskiq():
    line = "-m taskiq worker on_taskiq:broker --workers 2 --max-async-tasks 500 --max-prefetch 500 --no-parse --log-level ERROR"
    return Subject("on_taskiq", PEER_PYTHON, [PEER_PYTHON, *line.split()])


def prefork(flags=""):
    return {"celeriac": ours(f"-c 2 {flags}"), "prefork": celery(f"-c 2 {flags}")}


def greenlets():
    flags = "-P gevent -c 1000"
    return {"celeriac": ours(flags), "gevent": celery(flags)}


@dataclass
class Work:
    """`share` scales the number of calls."""

    share: float = 1
    seconds: float = 0
    bytes: int = 0
    is_chain: bool = False
    stores: bool = False
    acks_late: bool = False
    shares_backend: bool = False
    is_async: bool = False


# Celery's manual advises this prefetch for many short calls.
TUNED = "--prefetch-multiplier 128"
CASES = {
    "nothing": (
        Work(acks_late=True),
        {**prefork(TUNED), "dramatiq_1": dramatiq(1), "dramatiq_8": dramatiq(8)},
    ),
    "early": (Work(), prefork(TUNED)),
    "defaults": (Work(0.5), prefork()),
    "gevent": (Work(seconds=0.1, shares_backend=True), greenlets()),
    "gevent-defaults": (Work(0.25, seconds=0.1), greenlets()),
    "async": (
        Work(seconds=0.1, is_async=True),
        {"celeriac": ours("-c 2"), "taskiq": taskiq()},
    ),
    "10ms": (Work(0.02, seconds=0.01), prefork()),
    "1s": (Work(0.0004, seconds=1), prefork()),
    "100kB": (Work(0.1, bytes=100_000), prefork(TUNED)),
    "results": (Work(0.25, stores=True), prefork(TUNED)),
    "chain": (Work(0.25, is_chain=True), prefork()),
}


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
def run_worker(subject, env):
    worker = subprocess.Popen(
        subject.command, cwd=HERE, env=env, stdout=subprocess.DEVNULL
    )
    try:
        yield worker
    finally:
        worker.terminate()
        worker.wait()


def read_mark(path, worker):
    while not path.exists():
        if worker.poll() is not None:
            sys.exit(f"{' '.join(worker.args)} has ended")
        time.sleep(0.1)
    return json.loads(path.read_text())


def measure(case, subject, options, folder):
    work = CASES[case][0]
    calls = max(4, int(options.calls * work.share))
    turn = {"broker": options.url, "queue": f"bench-{uuid.uuid4().hex}"}
    env = {
        **os.environ,
        **subject.env,
        "BENCH_TURN": json.dumps(
            {**asdict(work), **turn, "calls": calls, "folder": str(folder)}
        ),
        "C_FORCE_ROOT": "1",
        "PYTHONWARNINGS": "ignore",
        "CELERIAC_DATA_DIR": str(folder),
    }

    def call(*words):
        command = [subject.python, f"{subject.app}.py", *map(str, words)]
        return subprocess.check_output(command, cwd=HERE, env=env)

    call("fill")
    with run_worker(subject, env) as worker:
        marks = [read_mark(folder / name, worker) for name in ("first", "last")]
        wall_s, cpu_s = (end - start for start, end in zip(*marks, strict=True))
        figures = {"calls_per_s": calls / wall_s, "cpu_us": cpu_s / calls * 1e6}
        if case != "defaults":
            return figures
        figures["round_trip_ms"] = float(call("trips", options.trips))
        figures["memory_mib"] = read_memory_mib(worker.pid)
        if options.is_last_round and options.delayed:
            call("delay", options.delayed)
            # Node.js gives memory back when it has been idle for a while.
            time.sleep(options.idle)
            added = read_memory_mib(worker.pid) - figures["memory_mib"]
            figures["delayed_adds_mib"] = added
    return figures


def compare(case, options):
    subjects = CASES[case][1]
    seen = {name: {} for name in subjects}
    for turn in range(options.rounds):
        options.is_last_round = turn == options.rounds - 1
        for name in sorted(subjects, reverse=turn % 2 == 1):
            with tempfile.TemporaryDirectory() as folder:
                figures = measure(case, subjects[name], options, Path(folder))
            print(f"{case}, round {turn + 1}, {name}: {figures}", file=sys.stderr)
            for figure, value in figures.items():
                seen[name].setdefault(figure, []).append(round(value, 2))
    for figure in seen["celeriac"]:
        medians = {name: statistics.median(seen[name][figure]) for name in subjects}
        ratios = {
            f"by_{name}": round(medians["celeriac"] / value, 2)
            for name, value in medians.items()
            if name != "celeriac" and value
        }
        line = {"bench": "python-tasks", "broker": options.broker, "case": case}
        rounds = {f"{name}_rounds": seen[name][figure] for name in subjects}
        print(json.dumps({**line, "figure": figure, **medians, **ratios, **rounds}))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--broker", choices=["redis", "rabbitmq"], default="redis")
    parser.add_argument("--only", default=",".join(CASES))
    for name, default in {
        "rounds": 3,
        "calls": 20_000,
        "trips": 1_000,
        "delayed": 0,
        "idle": 30,
    }.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    options.url = os.environ[
        "TEST_REDIS_URL" if options.broker == "redis" else "TEST_AMQP_URL"
    ]
    for case in options.only.split(","):
        compare(case, options)


if __name__ == "__main__":
    main()
