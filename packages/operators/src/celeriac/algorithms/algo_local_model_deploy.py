"""Packs a model for serving and asks the scheduler to register it as a model version."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

import numpy as np
import pyarrow as pa

from ..artifacts.model_signature import signature
from ..artifacts.models import PLAIN_FILE, ModelArtifact
from ..artifacts.tables import TableArtifact, read_sidecar
from ..artifacts.transforms import apply_chain, read_transform, write_transform
from ..context import Context
from ..data.dataset_reading import mark_amounts
from ..drift.model_review import review_model
from ..drift.reference import build_input_reference, build_score_reference
from ..drift.score_histogram import Sampler
from ..drift.spaced_rows import SpacedRows
from ..errors import ArtifactNotFound, OperatorError
from ..evaluation.live_error import describe_label_range
from ..imported.pyfunc.answers import TOLERANCE, are_close
from ..runtime.compat import zip
from ..runtime.extras import import_extra
from ..serving.answerable import answerable_rows
from ..serving.check.check import check_serving, choose_extremes, runs_user_code
from ..serving.check.interpreter import start_interpreter
from ..serving.check.report import announce
from ..serving.declared_inputs import declare_inputs, merge_declared, observe_gaps, observe_zones
from ..serving.deployments import SAMPLE_CELLS, Deployment, write_deployment
from ..serving.kept_tokens import find_kept_tokens
from ..serving.model_preparation import read_raw_table, reading_steps
from ..steps.outside_files import watch_files
from ..steps.probing import list_differences
from ..storage.strict_json import dumps
from ..tabular.columns import label_text
from ..takeover.comparison import compare_with_pinned
from ..takeover.trainings import has_logged_label
from ..transforms import Transform
from ..transforms.python_step import PythonStep

ANSWER_TOLERANCE = 1e-9
MESSAGE_BYTES = 48 * 1024
VERIFIED_CELLS = 4_000


def run(ctx: Context) -> None:
    deploy(ctx, ctx.model(0), SpacedRows())


def deploy(ctx: Context, model: ModelArtifact, sampler: Sampler) -> None:
    threshold = store_threshold(ctx, model)
    chain_uris = model.sidecar.get("transforms") or []
    chain = [read_transform(uri) for uri in chain_uris]
    # It starts before any of the user's code runs here, because that code may change the environment variables.
    interpreter = ctx.hold(lambda _: start_interpreter()) if runs_user_code(model, chain) else None
    hash_files = ctx.hold(lambda _: watch_files()) if runs_user_code(model, chain) else None
    name = ctx.params["name"] or model.sidecar["algorithm"].removeprefix("algo_local_").removeprefix("algo_dc_")
    metrics = dict(model.sidecar.get("metrics") or {})
    if ctx.has_input(1):
        metrics |= ctx.report_input(1)["metrics"]
        warn_of_other_threshold(ctx, ctx.report_input(1), threshold.get("threshold"))
    positive = (ctx.report_input(1) if ctx.has_input(1) else model.sidecar).get("positive")
    accepted, raw = signature(model, chain), read_raw_table(model)
    declare(ctx, model, accepted, raw)
    mark_amounts(accepted, raw.sidecar.get("reading"), model.sidecar.get("target"))
    sample = sample_rows(ctx, model, chain, raw, accepted, sampler)
    # The sampler keeps the rows of this small draw for the score reference, so the table is read once.
    review = review_model(ctx, model, sampler)
    # The model's own libraries take precedence. Each step also keeps the versions that it runs with.
    stepped = [
        each.state.get("seal", {}).get("libraries", {}) | each.state["versions"]
        for each in chain
        if isinstance(each, PythonStep)
    ]
    versions = {
        name.replace("-", "_"): version for each in stepped for name, version in each.items()
    } | library_versions(model)
    lineage: dict[str, Any] = {
        "name": name,
        "description": ctx.params["description"],
        "signature": accepted,
        "classes": model.sidecar.get("classes"),
        **threshold,
        **({"predict_fn": method} if (method := model.sidecar.get("predict_fn")) else {}),
        "metrics": metrics,
        **({} if positive is None else {"positive_label": label_text(positive)}),
        "algorithm": model.sidecar["algorithm"],
        "params": model.sidecar["params"],
        "data_hash": model.sidecar.get("data_hash"),
        "library_versions": versions,
        "model": model.uri,
        "transforms": chain_uris,
        "tolerance": ctx.params["tolerance"],
        "score_histogram": build_score_reference(ctx, model, sampler),
        "input_histograms": build_input_reference(model, chain, raw, accepted["inputs"], sampler),
    }
    if ctx.has_input(1) and (slips := ctx.report_input(1).get("without_slips")):
        lineage["without_slips"] = slips
    if model.is_regression:
        with suppress(ArtifactNotFound):
            lineage |= describe_label_range(read_sidecar(model.sidecar["fitted_on"]), model.sidecar.get("target"))
    evaluated = ctx.report_input(1).get("evaluated") if ctx.has_input(1) else None
    verify(
        model,
        chain,
        sample,
        max(TOLERANCE, ctx.params["tolerance"]) if "imported" in model.sidecar else ANSWER_TOLERANCE,
    )
    stored = lineage | ({"evaluated": evaluated} if evaluated else {})
    written: list[tuple[Deployment, list[pa.Table]]] = []
    uri = ctx.write_deployment(
        0, lambda place: written.append(write(ctx, place, model, chain, raw, stored, sample, hash_files))
    )
    report = check_serving(*written[0], interpreter, model, chain, ctx.params["tolerance"])
    checked: dict[str, Any] = {"serving_check": report, **review, **describe_purpose(model, raw)}
    checked |= compare_with_pinned(ctx, model, evaluated, sampler)
    if announce(ctx, report):
        checked |= {"alias": None, "held": {"alias": ctx.params["alias"], "reason": "serving_mismatch"}}
    ctx.deployment(description(ctx, uri, lineage | checked))
    print(f"packed {name}: {len(accepted['inputs'])} inputs, {len(chain)} transforms, {sample.num_rows} sample rows")


def describe_purpose(model: ModelArtifact, raw: TableArtifact) -> dict[str, Any]:
    """The registry compares these with the version that serves. The rows are those from before any transform."""
    rows_hash = raw.sidecar.get("data_hash") if model.sidecar.get("rows") else None
    return {
        "target": model.sidecar.get("target"),
        "task": None if model.is_custom else model.sidecar["task"],
        "positive": None if model.positive is None else label_text(model.positive),
        "rows_hash": rows_hash,
        **({"has_logged_label": True} if has_logged_label(model) else {}),
    }


def declare(ctx: Context, model: ModelArtifact, accepted: dict[str, Any], raw: TableArtifact) -> None:
    """The parameters take precedence over the rules that came with the model."""
    declared, strict = merge_declared(model.sidecar.get("declared_inputs"), ctx.params["inputs"]), ctx.params["strict"]
    observe_zones(accepted["inputs"], raw, declared)
    if model.sidecar.get("rows") != 0:  # Otherwise its table is made up.
        earlier = ctx.datasets.get("serving", {}).get("gaps", ())
        observe_gaps(accepted["inputs"], raw, earlier, is_required=bool(ctx.params["require_inputs"]))
    is_strict = model.sidecar.get("signature", {}).get("strict", False) if strict is None else strict
    declare_inputs(accepted, declared, is_strict=is_strict)
    if declared:
        model.sidecar = model.sidecar | {"declared_inputs": declared}


def store_threshold(ctx: Context, model: ModelArtifact) -> dict[str, float]:
    """Makes the model decide by the parameter `threshold`, if it is given. Returns what the version records of it."""
    if ctx.params["threshold"] is not None:
        if problem := model.find_threshold_problem():
            raise ctx.invalid("threshold", problem)
        model.sidecar = model.sidecar | {"threshold": ctx.params["threshold"]}
    return {"threshold": model.sidecar["threshold"]} if "threshold" in model.sidecar else {}


def warn_of_other_threshold(ctx: Context, report: dict[str, Any], threshold: float | None) -> None:
    measured = report["metrics"].get("threshold", report.get("threshold"))
    if threshold is not None and measured != threshold:
        ctx.warn(
            "threshold_differs",
            f"the version decides at {threshold}, but the report's accuracy, precision and recall were not measured "
            f"there; set threshold: {threshold} in the evaluation too",
        )


def description(ctx: Context, uri: str, lineage: dict[str, Any]) -> dict[str, Any]:
    """What the scheduler registers. A signature too long for a message is left out; the sidecar has it."""
    out = {"alias": ctx.params["alias"], "model_uri": uri, **lineage}
    out["watched_inputs"] = len(out.pop("input_histograms"))
    for name in ("params", "signature", "classes"):
        if len(dumps(out)) > MESSAGE_BYTES:
            out[name] = None
    return out


def write(
    ctx: Context,
    place: str,
    model: ModelArtifact,
    chain: list[Transform],
    raw: TableArtifact,
    lineage: dict[str, Any],
    sample: pa.Table,
    hash_files: Callable[[], dict[str, str]] | None,
) -> tuple[Deployment, list[pa.Table]]:
    names = ("run_id", "operator_id", "attempt", "algo_name")
    created_by = {"created_by": {key: getattr(ctx, key) for key in names}}
    chain_uris, inputs = lineage["transforms"], lineage["signature"]["inputs"]
    kept_tokens = find_kept_tokens(raw, inputs)
    rules, steps = reading_steps(raw, inputs, kept_tokens)
    first = [ctx.outputs.place(f"reading-{index}") for index in range(len(steps))]
    for staged, step in zip(first, steps, strict=True):
        write_transform(staged, step, created_by)
    sidecar = lineage | created_by | {"reading": raw.sidecar.get("reading"), "kept_tokens": kept_tokens}
    if any(read_sidecar(uri)["kind"] == PythonStep.kind for uri in chain_uris):
        sidecar["isolated"] = True
    runtime = ctx.params["runtime"]
    if "imported" in model.sidecar:
        reason = "the model of a Python step runs in Python"
        if runtime == "native":
            raise ctx.invalid("runtime", f"{reason}; choose auto or python")
        runtime = "python"
        sidecar |= {"imported": model.sidecar["imported"], "isolated": True, "scorer": {"file": None, "reason": reason}}
    if rules.columns:
        sidecar["as_trained"] = rules.state
    extremes = partial(choose_extremes, model, chain, raw, sample)
    return write_deployment(place, model, [*first, *chain_uris], sidecar, sample, runtime, extremes, hash_files)


def sample_rows(
    ctx: Context,
    model: ModelArtifact,
    chain: list[Transform],
    raw: TableArtifact,
    accepted: dict[str, Any],
    sampler: Sampler,
) -> pa.Table:
    names = [spec["name"] for spec in accepted["inputs"]]
    required = [spec["name"] for spec in accepted["inputs"] if not spec["nullable"]]
    # Workers read the sample whenever they load the model.
    most = min(ctx.params["sample_rows"], max(1, SAMPLE_CELLS // max(1, len(names))))
    return answerable_rows(model, chain, lambda count: sampler(raw, names, required, count), most)


def verify(model: ModelArtifact, chain: list[Transform], sample: pa.Table, tolerance: float = ANSWER_TOLERANCE) -> None:
    """Raises OperatorError unless rows of the sample give the same answer alone as together."""
    if sample.num_rows == 0:
        return
    # A model can magnify the rounding of a Python operator, so that operator's own output is compared instead.
    split = max((place + 1 for place, each in enumerate(chain) if isinstance(each, PythonStep)), default=0)
    stepped = apply_chain(chain[:split], sample, serving=True)
    together = model.score(model.matrix(apply_chain(chain[split:], stepped, serving=True)))
    # A row costs as much as the whole sample, so fewer rows of a wide table are tried.
    for index in range(0, sample.num_rows, max(1, sample.num_rows * sample.num_columns // VERIFIED_CELLS)):
        row = apply_chain(chain[:split], sample.slice(index, 1), serving=True)
        if split and not list_differences(row, stepped.slice(index, 1), stepped.column_names, stepped):
            row = stepped.slice(index, 1)
        alone = model.score(model.matrix(apply_chain(chain[split:], row, serving=True)))
        same = alone.labels[0] == together.labels[index]
        if model.is_custom:
            same = are_close(alone.labels[0], together.labels[index], tolerance)
        if model.is_regression:  # sums over features may be taken in another order
            same = np.isclose(alone.labels[0], together.labels[index], rtol=tolerance, atol=tolerance)
        if same and alone.probabilities is not None and together.probabilities is not None:
            same = np.allclose(alone.probabilities[0], together.probabilities[index], rtol=0, atol=tolerance)
        if not same:
            raise OperatorError(
                f"sample row {index} gets a different prediction on its own than in a batch; refusing to deploy"
                + explain_batch_effect(chain, sample, index)
            )


def explain_batch_effect(chain: list[Transform], batch: pa.Table, index: int) -> str:
    """Names the first Python operator that gives this row another value on its own, if there is one."""
    for each in chain:
        row, batch = each.apply(batch.slice(index, 1), serving=True), each.apply(batch, serving=True)
        for name in each.outputs if isinstance(each, PythonStep) else ():
            if name in row.column_names and name in batch.column_names:
                alone, together = row[name][0].as_py(), batch[name][index].as_py()
                # NaN does not equal itself, but its text does.
                if alone != together and str(alone) != str(together):
                    code = each.state["source"]["function"] or each.state["source"]["file"] or "A Python operator"
                    return f'. {code} computes "{name}" from other rows; learn such values in the fit of a class'
    return ""


def library_versions(model: ModelArtifact) -> dict[str, str]:
    import platform

    import pandas

    if imported := model.sidecar.get("imported"):
        own = {model.sidecar["library"].lower(): model.sidecar["library_version"], "python": platform.python_version()}
        used = own | imported.get("libraries", {}) | imported.get("versions", {})
        return {name.replace("-", "_"): version for name, version in used.items()}
    if model.file == PLAIN_FILE:
        version = model.sidecar.get("library_version", "unknown")
        library = "spark" if model.sidecar.get("library") == "spark.ml" else "scikit_learn"
    else:
        import sklearn

        library, version = "scikit_learn", sklearn.__version__
    booster = model.sidecar.get("library")
    return {
        "python": platform.python_version(),
        library: version,
        **({booster: import_extra(booster).__version__} if booster in ("lightgbm", "xgboost") else {}),
        "trained_with": model.sidecar.get("library_version", version),
        "numpy": np.__version__,
        "pandas": pandas.__version__,
        "pyarrow": pa.__version__,
    }
