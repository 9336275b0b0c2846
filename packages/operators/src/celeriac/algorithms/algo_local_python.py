"""Runs the user's Python code. See `celeriac.steps`."""

from __future__ import annotations

import contextlib
from typing import Any

from ..connections import Connection
from ..connections.named_connections import load_named_connections
from ..context import Context
from ..environments.placement import AnyProgram, prepare_step, report_versions
from ..errors import did_you_mean
from ..manifests import params as schemas
from ..python_operator.learnt_columns import describe_learning
from ..python_operator.opening import open_step
from ..python_operator.ports import WRITERS, RunningStep, read_input
from ..python_operator.served import apply_wired, fit_and_apply, is_transform_wired
from ..python_operator.tracked import track
from ..runtime.compat import zip
from ..steps.libraries import describe_change, drop_build, list_installed
from ..steps.reports import Report, choose_values
from ..steps.source import Source, read_bundle
from ..storage import storage
from ..storage.commit import find_earlier_libraries
from ..storage.folders import Unstorable


def run(ctx: Context) -> None:
    if is_transform_wired(ctx):
        apply_wired(ctx)
        return
    source, requirements = read_source(ctx), ctx.params["requirements"]
    connections = load_named_connections(ctx)
    environment = prepare_step(requirements) if requirements else None
    if environment is not None:
        report_versions(environment, requirements, ctx.warn)
    versions = environment.versions if environment else {}
    with contextlib.closing(open_step(ctx, environment, source, connections)) as program:
        if program.call("has_fit") or ctx.params["row_wise"]:
            if connections:
                problem = "an operator that is row-wise or has fit and transform cannot have them"
                raise ctx.invalid("connections", f"{problem}, because a served model repeats it")
            if any(port.get("as", "pandas") != "pandas" for port in ctx.ports("inputs")):
                problem = "an operator that is row-wise or has fit and transform takes a pandas DataFrame"
                raise ctx.invalid("inputs", f"{problem}; convert it in the code")
            fit_and_apply(ctx, program, source, versions)
        elif any(port["type"] == "Transform" for port in (*ctx.ports("inputs"), *ctx.ports("outputs"))):
            raise ctx.invalid("row_wise", "a step with a Transform port must be row-wise, or have fit and transform")
        else:
            run_once(ctx, program, source, connections, versions)
        ctx.outputs.libraries = list_installed() | versions
        warn_of_changed_libraries(ctx, program)


def warn_of_changed_libraries(ctx: Context, program: AnyProgram) -> None:
    earlier = find_earlier_libraries(ctx.outputs.prefix, ctx.attempt)
    if not earlier or earlier == ctx.outputs.libraries:
        return
    seal = program.call("take_seal")
    changes = [
        describe_change(name, earlier[name], version)
        for name, version in (seal["libraries"] | seal["dependencies"]).items()
        if drop_build(earlier.get(name, version)) != version
    ]
    if changes:
        ctx.warn(
            "libraries_changed",
            f"the result may differ from that of the earlier attempt, because {'; '.join(changes[:10])}. "
            "To repeat it, write the earlier versions in requirements",
        )


def read_source(ctx: Context) -> Source:
    file, bundle = ctx.params["file"], ctx.params["bundle"]
    if file is not None and bundle is None:
        raise ctx.invalid("file", "needs a bundle; `celeriac run` and `celeriac dags register` upload one")
    files = {} if bundle is None else read_bundle(ctx.artifact_root, bundle)
    if file is not None and file not in files:
        raise ctx.invalid("file", f'the bundle has no file "{file}"{did_you_mean(file, files)}')
    source = Source(
        code=ctx.params["code"],
        file=file,
        function=ctx.params["function"],
        files=files,
        params=check_values(ctx),
        python_types=ctx.params.get("python_types"),
        frames={"is_pandas": ctx.params["frames"] == "pandas"},
    )
    if ctx.params.get("returns"):
        source["returns"] = ctx.params["returns"]
    return source


def check_values(ctx: Context) -> dict[str, Any]:
    """`params` with the defaults of `schema`. Values from `${{ }}` are known only now."""
    schema = ctx.params["schema"] or {}
    specs = schema.get("properties", {})
    given: dict[str, Any] = ctx.params["params"]
    # `n: int = None` is common in Python, so a default of null fits any type. The API has the same rule.
    unset = {name: True for name, spec in specs.items() if spec.get("default", ...) is None and given.get(name) is None}
    try:
        problem = next(schemas.check(schema | {"properties": specs | unset}, given, "params"), None)
    except ValueError as unsupported:
        raise ctx.invalid("schema", str(unsupported)) from None
    if problem is not None:
        raise ctx.invalid(problem.path, problem.message)
    return given | {name: spec["default"] for name, spec in specs.items() if "default" in spec and name not in given}


def run_once(
    ctx: Context,
    program: AnyProgram,
    source: Source,
    connections: dict[str, Connection],
    versions: dict[str, str] | None = None,
) -> None:
    """A model cannot repeat this step, so one that is trained downstream takes the columns as they leave it."""
    inputs, outputs = ctx.ports("inputs"), ctx.ports("outputs")
    values = {port["name"]: read_input(ctx, port, source) for port in inputs}
    ctx.progress(1, 3, "running", at_once=True)
    wanted = [(port["name"], port["type"]) for port in outputs]
    results, passed = program.call(
        "run", values, wanted, ctx.is_dry_run, connections, ctx.hold(track).channel, ctx.step_facts
    )
    if (ctx.params["schema"] or {}).get("x-reads-interval") or program.call("has_read_times"):
        ctx.depend_on_times()
    del values
    made = [result for port, result in zip(outputs, results, strict=True) if port["type"] == "Table"]
    if len(made) == 1 and [port["type"] for port in inputs] == ["Table"] and ctx.has_input(0):
        ctx.learning = describe_learning(source, ctx.table(0), made[0].table)
    for name, value in passed.items():
        ctx.value(name, value)
    ctx.progress(2, 3, "writing", at_once=True)
    step = RunningStep(ctx, source, program, versions or {})
    for port, result in zip(outputs, results, strict=True):
        try:
            WRITERS[port["type"]](step, port, result)
        except Unstorable as problem:
            program.call("refuse_output", port["name"], problem.message)
    returned = [result for result in results if isinstance(result, Report)]
    for name, value in choose_values(returned, passed, ctx.result()["metrics"], ctx.item_lists).items():
        ctx.value(name, value)
    if not outputs:
        # Only an attempt that wrote something is committed, and without a commit a redelivery would run it again.
        storage.write_bytes(ctx.outputs.place("ran"), b"")
    ctx.progress(3, 3, "written")
