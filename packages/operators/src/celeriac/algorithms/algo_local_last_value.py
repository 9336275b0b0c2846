"""The scheduler answers this operator from its database. Only one of an earlier release sends it to a worker."""

from __future__ import annotations

from ..context import Context
from ..errors import InvalidParams


def run(ctx: Context) -> None:
    raise InvalidParams("the scheduler of this run is too old for last_value; upgrade every scheduler, and rerun it")
