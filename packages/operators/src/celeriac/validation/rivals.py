"""The trainers of a comparison, all set to the same task."""

from __future__ import annotations

import copy
from typing import Any

from ..context import Context
from ..errors import did_you_mean
from ..learning.training import guessed_task
from ..manifests import registry
from ..manifests.plain_names import find_full_name
from ..tabular.columns import logical_type, require
from .trainer import Trainer, is_trainer

LINEAR = "algo_local_model_linear"
USUAL_TREES = ("algo_local_model_forest", "algo_local_model_hist_gbdt")

Manifest = dict[str, Any]


def list_rivals(ctx: Context) -> tuple[dict[str, Trainer], str]:
    """The trainers by their plain names, and their task. Raises InvalidParams."""
    known = {
        each["algo_name"]: each
        for each in registry.manifests(include_hidden=True)
        if is_trainer(each) and "y_col" in each["params"]["properties"]
    }
    names = []
    for given in ctx.params["algorithms"] or []:
        name = find_full_name(given, known.values())
        if name not in known:
            hint = did_you_mean(given, [*map(_plain_name, known.values())])
            raise ctx.invalid("algorithms", f'"{given}" is not a local trainer that predicts a target{hint}')
        if name in names:
            raise ctx.invalid("algorithms", f'lists "{given}" twice')
        names.append(name)
    task = _settle_task(ctx, [known[name] for name in names])
    names = names or [LINEAR if task == "regression" else "algo_local_model_2c_l", *USUAL_TREES]
    own = {}
    for given, params in ctx.params["params"].items():
        if (name := find_full_name(given, known.values())) not in names:
            raise ctx.invalid("params", f'"{given}" is not among the compared algorithms')
        own[name] = params
    return {
        _plain_name(known[name]): _create_trainer(ctx, known[name], own.get(name, {}), task) for name in names
    }, task


def _plain_name(manifest: Manifest) -> str:
    return str(manifest.get("plain_name") or manifest["algo_name"].removeprefix("algo_local_"))


def _settle_task(ctx: Context, manifests: list[Manifest]) -> str:
    source, target = ctx.table(0), ctx.params["y_col"]
    require(source.schema.empty_table(), [target], "label column")
    if ctx.params["task"] != "auto":
        return str(ctx.params["task"])
    # A rating from 1 to 5 would be taken for classes, which would rule out the linear regression that was asked for.
    fixed = [each["algo_name"] for each in manifests if "task" not in each["params"]["properties"]]
    if (
        fixed == [LINEAR]
        and ctx.params["pre_value"] is None
        and logical_type(source.schema.field(target).type) not in ("string", "boolean")
    ):
        return "regression"
    return guessed_task(source.read([target]), target)


def _create_trainer(ctx: Context, manifest: Manifest, own: dict[str, Any], task: str) -> Trainer:
    """A Trainer reads its name and parameters from the context, so each gets a copy with its own."""
    specs = manifest["params"]["properties"]
    canonical = {spec.get("x-plain-name"): name for name, spec in specs.items()}
    params = {
        name: value for name, value in (("task", task), ("random_state", ctx.params["random_state"])) if name in specs
    }
    params |= {canonical.get(name, name): value for name, value in own.items()}
    view = copy.copy(ctx)
    view.params = ctx.params | {"algorithm": manifest["algo_name"], "params": params}
    if "pre_value" not in specs:
        view.params["pre_value"] = None
    return Trainer(view)
