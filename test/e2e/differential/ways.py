"""Runs a DAG in every way, and collects how each differs from calling its functions."""

import difflib
import sys

from celeriac import Client, StepContext

client = Client()
differences = []
# The short form has fewer items, links and combinations.
IS_FULL = sys.argv[2] == "full"


def call(function, *args, **keywords):
    """Calls a witness directly. Returns what it saw, and its result."""
    ctx = StepContext()
    result = function.function(ctx, *args, **keywords)
    return ctx.values["seen"], result


def run_every_way(pipeline, parameters=None):
    """The rerun starts at `begin`, so operators after it read the stored results of the others."""
    yield "test", pipeline.test(parameters)
    run = client.run(pipeline, parameters, cache=False).wait(progress=False)
    yield "run", run
    first = run.operators["begin"]["finished_at"]
    assert (
        run.rerun("begin").wait(progress=False).operators["begin"]["finished_at"]
        != first
    )
    yield "rerun", run
    cached = client.run(pipeline, parameters).wait(progress=False)
    uses = {
        name: each["reuse"]
        for name, each in cached.operators.items()
        if "reuse" in each
    }
    assert {each["kind"] for each in uses.values()} == {"hit"}, uses
    yield "cached run", cached


def compare(place, expected, found):
    assert expected, f"{place} compares nothing"
    if found != expected:
        lines = difflib.unified_diff(expected, found, n=0, lineterm="")
        differences.append(
            "\n  ".join(
                [
                    place,
                    *(line for line in list(lines)[2:] if not line.startswith("@@")),
                ]
            )
        )


def compare_every_way(pipeline, expected, parameters=None):
    """`expected` has what each witness sees in a direct call, by its id. Returns the runs by their way."""
    runs = {}
    for way, run in run_every_way(pipeline, parameters):
        runs[way] = run
        for name, seen in expected.items():
            compare(f"{pipeline.name}, {way}, {name}", seen, run.values(name)["seen"])
    return runs
