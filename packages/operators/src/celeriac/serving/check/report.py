"""The result of the check, as the model version records it and as the deploy operator reports it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pyarrow as pa

from ...context import Context
from ...errors import InvalidInput
from ...manifests.ports import PYTHON_STEP
from ...tabular.statistics import cell
from ...transforms.python_step import UNSERVABLE_TYPE
from ..deployments import Deployment, read_outside_files
from .steps import UnservedStep

MOST_STEPS = 10
MOST_COLUMNS = 5
# Scores of the same row may differ in their last bits, even with a `tolerance` of 0.
ROUNDING = 1e-9
_RECORDED = ("operator_id", "algo_name", "effect", "columns", "max_difference")
_STATE_ADVICE = (
    "Served code must not depend on hash(), the order of a set, the clock, random numbers or global state: use "
    "zlib.crc32 or sorted(), and keep what fit learns in its state"
)


def build_report(
    steps: list[UnservedStep],
    samples: list[pa.Table],
    difference: float,
    tolerance: float,
    failure: str | None,
    known: Sequence[dict[str, Any]] = (),
    *,
    is_relative: bool = False,
) -> dict[str, Any]:
    """{"status", "rows", "max_difference", "findings"}. `difference` is between served and DAG scores of `samples`.

    `failure` is the error of the model in a new interpreter. `known` are findings from its training.

    The status is `mismatch` if raw rows get other scores than in the DAG, `warning` if a step is not served but no
    wrong answer is known, and `passed` otherwise.
    """
    tolerance = max(tolerance, ROUNDING)
    findings = [_describe(step, tolerance, is_relative) for step in steps] + list(known)
    whole: dict[str, Any] = {"operator_id": None, "algo_name": None, "effect": "differs", "is_mismatch": True}
    if failure is not None:
        message = f"the model fails in a new Python process, as it would when served: {failure[:500]}. {_STATE_ADVICE}"
        findings.append(whole | {"columns": [], "max_difference": None, "message": message})
    elif difference > tolerance and not any(each["effect"] == "differs" and each["is_mismatch"] for each in findings):
        size = _format_difference(difference, is_relative)
        message = f"sample rows sent as a request score up to {size} differently than in the DAG"
        if rounded := _find_rounded_columns(samples)[:MOST_COLUMNS]:
            names = ", ".join(f'"{name}"' for name in rounded)
            message += f". A JSON number does not carry all digits of {names}; convert such a column to text"
        else:
            message += f". Convert a column that JSON cannot carry exactly to text. {_STATE_ADVICE}"
        findings.append(whole | {"columns": rounded, "max_difference": difference, "message": message})
    findings.sort(key=lambda finding: not finding["is_mismatch"])
    return {
        "status": "passed" if not findings else "mismatch" if findings[0]["is_mismatch"] else "warning",
        "rows": sum(map(len, samples)),
        "max_difference": max([difference, *(step.max_difference or 0.0 for step in steps)]),
        "findings": findings[:MOST_STEPS],
    }


def describe_trainer(sidecar: dict[str, Any]) -> list[dict[str, Any]]:
    """The findings for the doubts of a Python step about the model that it returned."""
    return [
        {
            "operator_id": sidecar["created_by"]["operator_id"],
            "algo_name": sidecar["created_by"]["algo_name"],
            "effect": "rewrites" if doubt.get("is_rewritten") else "unchecked",
            "columns": doubt.get("columns", []),
            "max_difference": None,
            "is_mismatch": doubt.get("is_rewritten", False),
            "message": f'operator "{sidecar["created_by"]["operator_id"]}": {doubt["message"]}'
            + (". If that line does not affect the fit, set on_mismatch: warn" if doubt.get("is_rewritten") else ""),
        }
        for doubt in sidecar.get("doubts", [])
    ]


def describe_outside_files(deployment: Deployment) -> list[dict[str, Any]]:
    paths = list(read_outside_files(deployment.model.uri, deployment.model.sidecar))
    message = (
        f"the model reads {', '.join(path[-200:] for path in paths[:3])}{' and more' if paths[3:] else ''}, which the "
        "version does not store. Every worker needs the same content there, or its answers carry version_changed. "
        "Read it during the training, and keep it in the model's attributes"
    )
    finding = dict.fromkeys(_RECORDED) | {"effect": "reads", "columns": [], "is_mismatch": False, "message": message}
    return [finding] if paths else []


def announce(ctx: Context, report: dict[str, Any]) -> bool:
    """Warns of each finding, and returns whether the version is held back. Raises InvalidInput if asked to fail."""
    is_mismatch, action = report["status"] == "mismatch", ctx.params["on_mismatch"]
    if is_mismatch and action == "fail":
        raise InvalidInput(f"the served model would not give the scores of the DAG: {report['findings'][0]['message']}")
    for finding in report["findings"]:
        if finding["effect"] == "reads":
            ctx.warn("outside_files", finding["message"])
        else:
            ctx.warn("serving_mismatch" if finding["is_mismatch"] else "step_not_served", finding["message"])
    if report["status"] == "passed":
        print(f"serving check: {report['rows']} raw rows get the scores of the DAG")
    is_held = is_mismatch and action == "hold"
    if is_held and ctx.params["alias"] is not None:
        ctx.warn(
            "alias_withheld",
            f'the version is registered without the alias "{ctx.params["alias"]}", because raw rows get other scores '
            "than in the DAG. If your callers send prepared values, set on_mismatch: warn",
        )
    return is_held


def _find_rounded_columns(samples: list[pa.Table]) -> list[str]:
    rounded = [
        field.name[:100]
        for sample in samples
        for field in sample.schema
        if pa.types.is_integer(field.type) or pa.types.is_decimal(field.type)
        if any(isinstance(cell(number), str) for number in sample[field.name].to_pylist())
    ]
    return list(dict.fromkeys(rounded))


def _format_difference(difference: float, is_relative: bool) -> str:
    return f"{float(f'{100 * difference:.3g}'):g}%" if is_relative else f"{difference:.3g}"


def _describe(step: UnservedStep, tolerance: float, is_relative: bool) -> dict[str, Any]:
    shown = [name[:100] for name in step.columns[:MOST_COLUMNS]]
    more = f" and {len(step.columns) - len(shown)} more" if len(step.columns) > len(shown) else ""
    names, difference = ", ".join(f'"{name}"' for name in shown) + more, step.max_difference
    is_mismatch = step.effect in ("rewrites", "differs") and (difference is None or difference > tolerance)
    outcome = "may get other scores than in the DAG"
    if is_mismatch and difference is not None:
        outcome = f"score up to {_format_difference(difference, is_relative)} differently than in the DAG"
    cause = "a served model cannot repeat that"
    advice = "Use algo_local_derive or another transform, placed after any SQL, join or custom step"
    if step.algo_name == PYTHON_STEP:
        advice = "Unless it reads other rows, as lags do, set row_wise: true, or write it as fit and transform"
        if step.has_several_inputs:
            advice = "It has several inputs, so compute what requests cannot bring in a later row-wise operator"
        if step.cut_by:
            advice += f', and put that after "{step.cut_by}", where the served steps begin'
    if step.is_transform:
        cause = (
            f'a served model does not repeat a transform that comes before "{step.cut_by}" (SQL, a join or your own '
            "code, such as a split other than the built-in one)"
        )
        advice = "Move it after that step"
    elif step.fault is not None:
        cause, is_mismatch = f"a served model cannot repeat that, because {step.fault}", True
        advice = "Learn from other rows in fit, name the label in target, and filter rows in another step"
        if UNSERVABLE_TYPE in step.fault:
            advice = "Convert that column to a number or text in an earlier operator"
    elif step.effect == "makes" and step.algo_name in ("algo_local_join", "algo_dc_join"):
        advice = "Look them up before each request, or leave them out of the features"
    elif step.effect == "fills":
        advice = "Use algo_local_fill_missing with a statistic or a constant"
    text = {
        "rewrites": f"changes {names}, and {cause}: raw rows {outcome}. {advice}",
        "differs": f"gives {names} other values in a new Python process than in training: raw rows {outcome}. "
        + _STATE_ADVICE,
        "makes": f"makes {names}, and {cause}: requests must bring these values. {advice}",
        "fills": f"fills missing values of {names}, and {cause}: such rows are refused or get other scores. {advice}",
        "unchecked": f"is not repeated by a served model, and its table is too large to check that it leaves {names} "
        "unchanged. If it changes them, requests must bring the changed values",
    }[step.effect]
    message = f'operator "{step.operator_id}" ({step.algo_name}) {text}'
    finding = {key: value for key, value in step._asdict().items() if key in _RECORDED}
    return finding | {"columns": shown, "is_mismatch": is_mismatch, "message": message}
