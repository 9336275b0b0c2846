"""Stays until a file appears. Its first progress says that it waits."""

import multiprocessing
import os
import subprocess
import time


def run(ctx):
    until, by = ctx.params["until"], ctx.params["by"]
    if by == "program":
        with subprocess.Popen(
            ["sh", "-c", 'until [ -e "$0" ]; do sleep 0.1; done', until]
        ) as program:
            ctx.progress(1, 2, "waiting")
            if program.wait() != 0:
                raise RuntimeError(f"the program ended with {program.returncode}")
    elif by == "fork":
        forks = multiprocessing.get_context("fork")
        has_begun = forks.Event()
        fork = forks.Process(target=wait, args=(until, has_begun.set))
        fork.start()
        has_begun.wait()
        fork.terminate()
        fork.join()
    elif by == "itself":
        wait(until, lambda: ctx.progress(1, 2, "waiting"))
    else:
        raise ValueError(f"{by} cannot wait")


def wait(until, announce):
    announce()
    while not os.path.exists(until):
        time.sleep(0.02)
