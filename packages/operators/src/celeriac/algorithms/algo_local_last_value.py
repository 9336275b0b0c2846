"""The scheduler answers this operator from its database. The registry lists only manifests that have a module."""

from __future__ import annotations

from ..context import Context
from ..errors import InvalidParams


def run(ctx: Context) -> None:
    raise InvalidParams("only a scheduler can answer last_value; run it as part of a DAG")
