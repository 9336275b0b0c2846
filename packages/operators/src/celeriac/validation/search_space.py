"""The combinations of parameters that a search tries."""

from __future__ import annotations

import json
import math
from typing import Any, NamedTuple

import numpy as np
from sklearn.model_selection import ParameterGrid, ParameterSampler

from ..context import Context

MAX_GRID = 1_000


class Range(NamedTuple):
    """A distribution as ParameterSampler takes it. Of whole numbers both ends can be drawn."""

    min: float
    max: float
    integer: bool
    log: bool = False

    def rvs(self, random_state: np.random.RandomState) -> float:
        low, high = self.min, self.max + self.integer
        if self.log:
            drawn = math.exp(random_state.uniform(math.log(low), math.log(high)))
        else:
            drawn = random_state.uniform(low, high)
        return min(max(math.floor(drawn) if self.integer else drawn, self.min), self.max)


def candidates(ctx: Context, specs: dict[str, Any]) -> list[dict[str, Any]]:
    """Distinct combinations in scikit-learn's order. `specs` are the parameters of the trainer's manifest."""
    space = {name: _values(ctx, name, given, specs.get(name, {})) for name, given in ctx.params["space"].items()}
    size = math.prod(math.inf if isinstance(values, Range) else len(values) for values in space.values())
    if ctx.params["method"] == "random":
        found = ParameterSampler(space, min(ctx.params["trials"], size), random_state=ctx.params["random_state"])
    elif size <= MAX_GRID:
        found = ParameterGrid(space)
    else:
        raise ctx.invalid("space", f"has {size} combinations, more than {MAX_GRID}; choose method random")
    return list({json.dumps(candidate): candidate for candidate in found}.values())


def _values(ctx: Context, name: str, given: Any, spec: dict[str, Any]) -> list[Any] | Range:
    place = f"space.{name}"
    if name == "task":
        raise ctx.invalid(place, "models of different tasks cannot be compared; set it in params")
    if name in ctx.params["params"]:
        raise ctx.invalid(place, "is also in params; remove it from one of them")
    if isinstance(given, list):
        return given
    if ctx.params["method"] == "grid":
        raise ctx.invalid(place, "is a range, which needs method random; a grid takes a list of values")
    span = Range(**{"integer": _counts(spec, given), **given})
    if span.min > span.max:
        raise ctx.invalid(place, f"min {span.min} is greater than max {span.max}")
    if span.log and span.min <= 0:
        raise ctx.invalid(place, f"log needs a min above 0, got {span.min}")
    return span


def _counts(spec: dict[str, Any], given: dict[str, Any]) -> bool:
    """Whether a range means whole numbers. Some parameters are a share below 1 and a count from there on."""
    if "number" not in spec.get("type", ""):
        return True
    return given["min"] >= 1 and any(form.get("type") == "integer" for form in spec.get("anyOf", []))
