"""Makes training quick. The parameters as they were written are checked first."""

from __future__ import annotations

from typing import Any

from ..context import Context
from ..validation.rivals import list_rivals
from ..validation.search_space import candidates
from ..validation.trainer import Trainer

# None of these changes which columns an operator outputs.
CAPS = {"n_estimators": 5, "max_iter": 100, "n_init": 1, "n_repeats": 1, "folds": 2}
SEARCH = "algo_local_param_search"
VALIDATING = (SEARCH, "algo_local_cross_validate")


def reduce_effort(ctx: Context) -> dict[str, Any]:
    """The parameters for a brief run of the operator. Raises InvalidParams for any trial that a search would refuse."""
    reduced = _capped(ctx.params)
    if ctx.algo_name == "algo_local_compare_models":
        rivals, _ = list_rivals(ctx)
        for rival in rivals.values():
            rival.check({})
        return reduced | {"params": {name: _capped(_list_defaults(rival)) for name, rival in rivals.items()}}
    if ctx.algo_name not in VALIDATING:
        return reduced
    trainer = Trainer(ctx)
    specs = trainer.schema["properties"]
    trials = candidates(ctx, specs) if ctx.algo_name == SEARCH else [{}]
    for trial in trials:
        trainer.check(trial)
    defaults = {name: value for name, value in _list_defaults(trainer).items() if name not in trials[0]}
    reduced["params"] = _capped(defaults | ctx.params["params"])
    if ctx.algo_name == SEARCH:
        reduced |= {"method": "grid", "space": {name: [value] for name, value in _capped(trials[0]).items()}}
    return reduced


def _list_defaults(trainer: Trainer) -> dict[str, Any]:
    return {name: spec["default"] for name, spec in trainer.schema["properties"].items() if name in CAPS}


def _capped(params: dict[str, Any]) -> dict[str, Any]:
    capped = {name: min(params[name], most) for name, most in CAPS.items() if type(params.get(name)) in (int, float)}
    return params | capped | ({"n_jobs": 1} if params.get("n_jobs") not in (None, 1) else {})
