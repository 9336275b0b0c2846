"""The connections that a Python operator names. `step-connections.ts` reads the same places."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from . import Connection, ConnectionContext, load_connection


def list_connection_names(params: Mapping[str, Any]) -> dict[str, str]:
    """Maps each name, in lower case, to the parameter that holds it."""
    names = {str(name).lower(): "connections" for name in params.get("connections") or ()}
    if params.get("mlflow"):
        names[str(params["mlflow"]).lower()] = "mlflow"
    for key, spec in (params.get("schema") or {}).get("properties", {}).items():
        if isinstance(spec, dict) and spec.get("x-connection") is True:
            name = params.get("params", {}).get(key, spec.get("default"))
            if name is not None:
                names.setdefault(str(name).lower(), f"params.{key}")
    return names


def load_named_connections(ctx: ConnectionContext) -> dict[str, Connection]:
    """Raises InvalidParams if the worker lacks one."""
    return {name: load_connection(ctx, param, name) for name, param in list_connection_names(ctx.params).items()}
