"""The ports of a Python step, which its parameters declare."""

from __future__ import annotations

from typing import Any

PYTHON_STEP = "algo_local_python"


def with_declared_ports(manifest: dict[str, Any], params: dict[str, Any]) -> dict[str, Any]:
    """The manifest as it applies to one operator. Only that of a Python step depends on the parameters."""
    if manifest["algo_name"] != PYTHON_STEP:
        return manifest
    return manifest | {
        side: [_port(index, port) for index, port in enumerate(params[side])]
        for side in ("inputs", "outputs")
        if params[side] is not None
    }


def _port(index: int, declared: str | dict[str, Any]) -> dict[str, Any]:
    given = {"name": declared} if isinstance(declared, str) else declared
    return {"index": index, "type": "Table", "required": True, **given}
