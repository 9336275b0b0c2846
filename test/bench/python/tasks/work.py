"""What the subjects share: one turn's settings, its calls, and the marks by which it is timed."""

import json
import os
import time
from pathlib import Path

TURN = json.loads(os.environ["BENCH_TURN"])
BROKER, QUEUE, SECONDS = TURN["broker"], TURN["queue"], TURN["seconds"]


def list_calls():
    """Gives the arguments of each call. The queue is full before the worker starts, and the first mark follows a warm-up."""
    args = [None, "x" * TURN["bytes"]] if TURN["bytes"] else []
    return [
        *[args] * (TURN["calls"] // 4),
        ["first"],
        *[args] * TURN["calls"],
        ["last"],
    ]


def write_mark(name):
    """Notes the time, and how long all processors of the machine have been busy."""
    ticks = [int(each) for each in Path("/proc/stat").read_text().split()[1:8]]
    busy_s = (sum(ticks) - ticks[3] - ticks[4]) / os.sysconf("SC_CLK_TCK")
    draft = Path(TURN["folder"], f"{name}.draft")
    draft.write_text(json.dumps([time.time(), busy_s]))
    draft.rename(draft.with_suffix(""))


def work(mark=None, _payload=None):
    if SECONDS:
        time.sleep(SECONDS)
    if mark:
        write_mark(mark)
