"""Trains and deploys a frame with the label `y`, as a run does that has the serving version pinned."""

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from celeriac.serving.deployments import Deployment
from celeriac.tabular.columns import label_text
from learning_sets import stored
from planted_faults import fit_model
from verdict_trials import run

HOLDING_DOUBTS = ("leaking_feature", "leakage", "no_better_than_baseline")


class Version(NamedTuple):
    deployment: dict
    objections: list[str]


def list_grave_doubts(deployment):
    is_explained = any(each.get("explains_leak") for each in deployment.get("comparisons", []))
    doubts = [each for each in deployment.get("doubts", []) if not (is_explained and each["code"] == "leaking_feature")]
    return [each["code"] for each in doubts if each["code"] in HOLDING_DOUBTS and "is_minor" not in each]


def deploy(workspace, model, report, *serving):
    """The objections are the worker's findings, and those parts of the registry's rule that the ledger needs."""
    pins = [{"version": n + 1, "uri": each.deployment["model_uri"]} for n, each in enumerate(serving) if each]
    inputs = (model, report) if report else (model,)
    made = workspace.run("algo_local_model_deploy", {}, *inputs, datasets={"serving": {"versions": pins}}).raw[
        "deployment"
    ]
    found = [each["message"] for compared in made.get("comparisons", [])[:1] for each in compared["findings"]]
    found = [] if pins and list_grave_doubts(serving[0].deployment) else found
    found += list_grave_doubts(made)
    if pins:
        ours, theirs = (
            {spec["name"] for spec in each["signature"]["inputs"]} for each in (made, serving[0].deployment)
        )
        found += [f"needs {name}" for name in ours - theirs]
    return Version(made, found)


def deploy_frame(workspace, frame, serving=None, *, code="built_in", learner="linear", is_regression, is_timed=False):
    parts = run(workspace, "split_data", stored(workspace, frame), **({"time_col": "when"} if is_timed else {}))
    model = fit_model(workspace, frame, parts.out(0), code, learner, is_regression=is_regression)
    scored = run(workspace, "model_predict", parts.out(1), model.out())
    report = run(workspace, "model_eval", scored.out(), y_col="y")
    if is_timed:
        model = fit_model(workspace, frame, stored(workspace, frame), code, learner, is_regression=is_regression)
    return deploy(workspace, model.out(), report.out(), serving)


def measure_loss(version, frame):
    deployment, rows = Deployment.load(version.deployment["model_uri"]), frame.dropna()
    answers = deployment.predict(rows[[spec["name"] for spec in deployment.signature]].to_dict("records"))
    if deployment.model.is_regression:
        return np.mean((np.array([each["predict_result"] for each in answers]) - rows.y) ** 2)
    return np.mean(
        [
            sum((share - (label == label_text(truth))) ** 2 for label, share in each["probabilities"].items())
            for each, truth in zip(answers, rows.y, strict=True)
        ]
    )
