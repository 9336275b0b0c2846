"""Outputs the registered model version that the scheduler resolved when the run started."""

from __future__ import annotations

from typing import Any

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import read_sidecar
from ..context import Context
from ..errors import InvalidInput
from ..serving.deployments import read_outside_files
from .algo_local_model_batch_predict import is_below


def run(ctx: Context) -> None:
    reference, pin = ctx.params["model"], require_pin(ctx)
    deployment = read_sidecar(pin["uri"])
    uri = pin["uri"] if ModelArtifact(pin["uri"], deployment).is_uploaded else deployment["model"]
    if ctx.artifact_root is not None and not is_below(ctx.artifact_root, uri):
        raise InvalidInput(f'the files of the model "{reference}" are not below the artifact root')
    model = ModelArtifact(uri)
    facts = {key: deployment.get(key) for key in ("threshold", "declared_inputs")}
    if facts["declared_inputs"] or deployment["signature"].get("strict") or "signature" in model.sidecar:
        facts |= {key: deployment.get(key) for key in ("signature", "input_histograms")}
    facts["outside_files"] = read_outside_files(pin["uri"], deployment) or None
    facts = {key: value for key, value in facts.items() if value != model.sidecar.get(key)}
    if model.is_uploaded or not facts:
        ctx.pass_on(0, {"uri": uri})
    else:  # These belong to the version, and other versions may share the trained model.
        ctx.copy_model(0, model, facts)
    ctx.metric("model_version", pin["version"])
    print(f"{reference} is {pin['name']} version {pin['version']}")


def require_pin(ctx: Context) -> dict[str, Any]:
    """The name, version and URI that the parameter `model` stood for when the run started."""
    reference = ctx.params["model"]
    pin = ctx.datasets.get(f"model:{reference}")
    if pin is None:
        raise ctx.invalid("model", "must be known when the run is created; use a constant or a parameter of the DAG")
    if "held" in pin:
        problem = f'the model "{reference}" had only held versions when this run started'
        if ctx.params["if_missing"] == "skip":
            ctx.skip(problem)
        raise InvalidInput(
            f"{problem}; name one, as in {reference}/{pin['held']}, "
            f"or run `celeriac models promote {reference} --version {pin['held']}` and start a new run"
        )
    if pin.get("problem") == "did not exist" and ctx.params["if_missing"] == "skip":
        ctx.skip(f'the model "{reference}" did not exist when this run started')
    if "problem" in pin:
        raise InvalidInput(
            f'the model "{reference}" {pin["problem"]} when this run started; '
            "check its name and its version or alias with `celeriac models list`, then start a new run"
        )
    return pin
