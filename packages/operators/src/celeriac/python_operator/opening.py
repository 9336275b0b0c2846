"""Opens a step's code as a function, as a function that logs to MLflow, or as a script."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from ..connections import PREFIX, Connection, find_connection
from ..context import Context
from ..environments import Environment
from ..environments.placement import AnyProgram, OwnEnvironment, open_program, start_program
from ..steps.missing_entry import create_missing_entry, is_plain_script
from ..steps.modules import CODE_NAME
from ..steps.scripts.paths import find_path_fault, name_default_path
from ..steps.scripts.variables import find_variable_fault
from ..steps.source import Source

if TYPE_CHECKING:
    from ..steps.mlflow.program import Tracking


def open_step(
    ctx: Context,
    environment: Environment | OwnEnvironment | None,
    source: Source,
    connections: Mapping[str, Connection],
) -> AnyProgram:
    tracking = _describe_tracking(ctx) if ctx.params["mlflow"] else None
    if ctx.params["script"]:
        from ..steps.scripts.program import Invocation, ScriptProgram

        variables = _read_env(ctx) | {f"CELERIAC_{name.upper()}": value for name, value in _identify(ctx).items()}
        for name in ctx.params["connections"]:
            connection, variable = connections[name.lower()], PREFIX + name.upper()
            variables[variable] = connection.value
            if connection.token:
                variables[f"{variable}_TOKEN"] = connection.token
        paths = {port["name"]: port["path"] for port in _place_ports(ctx, "inputs")}
        args = [_spell(each) for each in ctx.params["args"]]
        invocation = Invocation(args, paths, variables)
        return start_program(environment, ScriptProgram, source, _place_ports(ctx, "outputs"), tracking, invocation)
    if is_plain_script(source):
        raise create_missing_entry(source["file"] or CODE_NAME)
    if tracking is None:
        return open_program(environment, source)
    from ..steps.mlflow.program import MlflowProgram

    return start_program(environment, MlflowProgram, source, ctx.ports("outputs"), tracking)


def _spell(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value)


def _read_env(ctx: Context) -> dict[str, str]:
    for name, value in ctx.params["env"].items():
        if fault := find_variable_fault(name, value, has_mlflow=bool(ctx.params["mlflow"])):
            raise ctx.invalid(f"env.{name}", fault)
    return {name: _spell(value) for name, value in ctx.params["env"].items()}


def _place_ports(ctx: Context, side: str) -> list[dict[str, Any]]:
    ports = [
        {"path": name_default_path(side, port["name"], port["type"]), "has_default_path": "path" not in port, **port}
        for port in ctx.ports(side)
    ]
    for port in ports:
        if fault := find_path_fault(side, port["path"], port["type"]):
            raise ctx.invalid(f"{side}[{port['index']}]", fault)
    return ports


def _identify(ctx: Context) -> dict[str, str]:
    return {"run_id": ctx.run_id, "operator_id": ctx.operator_id, "attempt": str(ctx.attempt)}


def _describe_tracking(ctx: Context) -> Tracking:
    from ..steps.mlflow.program import Tracking

    tags = {f"celeriac.{name}": value for name, value in _identify(ctx).items()}
    if console := os.environ.get("CELERIAC_PUBLIC_URL"):
        url = tags["celeriac.run_url"] = f"{console.rstrip('/')}/runs/{ctx.run_id}"
        tags["mlflow.note.content"] = f"[Open the run in Celeriac]({url})"
    return Tracking(find_connection(ctx, "mlflow", ["http"]), tags)
