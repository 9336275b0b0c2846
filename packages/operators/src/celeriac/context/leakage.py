"""Finds the steps in a table's lineage that make an evaluation look better than the model is."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from ..artifacts.lineage import Rows, Step, overlap
from ..manifests.ports import PYTHON_STEP

# A code and a message.
Finding = tuple[str, str]


def fitted_step(operator: str, algo_name: str, params: dict[str, Any], rows: Rows, *, is_model: bool) -> Step:
    """The lineage entry of an operator that fits a transform or a model on `rows`."""
    if not _uses_labels(algo_name, params):
        return {"operator": operator, "kind": "rows", "rows": rows}
    step: Step = {"operator": operator, "kind": "model" if is_model else "labels", "rows": rows}
    if params.get("group_col") is not None:
        step["folds_by"] = {"group": params["group_col"]}
    elif params.get("time_col") is not None or params.get("splitting") == "time":
        step["folds_by"] = {"time": params.get("time_col")}
    return step


def _uses_labels(algo_name: str, params: dict[str, Any]) -> bool:
    if algo_name == "algo_local_binning":
        return params["y_col"] is not None and (params["output"] == "woe" or params["method"] == "tree")
    if algo_name == "algo_local_select_features":
        return params["method"] != "variance"
    return params.get("target" if algo_name == PYTHON_STEP else "y_col") is not None


def _has_seen_labels(step: Step, label: str | None) -> bool:
    return step["kind"] == "labels" or label in step.get("columns", [])


def find_in_evaluation(rows: Rows, steps: Sequence[Step], label: str | None = None) -> Iterator[Finding]:
    """Leaks into the evaluation of `rows`, from the `steps` that went into the table and the model."""
    trained = [step for step in steps if step["kind"] == "model" and overlap(step["rows"], rows)]
    if trained and all(step.get("is_own_code") for step in trained):
        yield (
            "evaluated_on_training_rows",
            f"{_listed(trained)} trained on rows that are evaluated here, since they were in its input. Unless its "
            "code held them out, the metrics are too optimistic. Split the data first to be sure.",
        )
        return
    if trained:
        # Whatever prepared these rows has seen them too, and has the same remedy.
        yield (
            "evaluated_on_training_rows",
            f"{_listed(trained)} trained on rows that are evaluated here, so the metrics are too optimistic. "
            "Split the data first and evaluate only the held-out part.",
        )
        return
    if seen := [step for step in steps if _has_seen_labels(step, label) and overlap(step["rows"], rows)]:
        yield (
            "leakage",
            f"{_listed(seen)} fitted on the labels of rows that are evaluated here, so the metrics are too optimistic. "
            "Split the data first and fit on the training part only."
            + (" In a rolling window of the label, shift it first." if any("columns" in each for each in seen) else ""),
        )
    if repeated := [step for step in steps if step["kind"] == "repeats" and _precedes_split(step, rows, steps)]:
        yield (
            "leakage",
            f"{_listed(repeated)} run before the split and repeated rows, so the model may have been trained on copies "
            "of the rows that are evaluated here. Split the data first and oversample only the training part.",
        )
    for step in steps:
        if (advice := _split_advice(step, rows)) is not None:
            yield "leakage", advice


def _precedes_split(step: Step, rows: Rows, steps: Sequence[Step]) -> bool:
    name = step["rows"]["within"][0]
    return name in rows["within"] and any(each["kind"] == "model" and name in each["rows"]["within"] for each in steps)


def _split_advice(step: Step, rows: Rows) -> str | None:
    """A search whose folds follow groups or time needs a held-out split that does too."""
    by, draw = step.get("folds_by"), rows.get("draw")
    if by is None or draw is None or draw["group"] is not None or draw["of"] not in step["rows"]["within"]:
        return None
    what, fix = (f'the groups of "{by["group"]}"', "group_col") if "group" in by else ("time", "time_col")
    return (
        f'The folds of "{step["operator"]}" follow {what}, but the rows evaluated here were held out at random, so the '
        f"metrics are too optimistic. Set {fix} on the split."
    )


def find_in_folds(rows: Rows, steps: Sequence[Step], label: str | None) -> Iterator[Finding]:
    """Leaks into folds that are cut from `rows`, from the `steps` that all folds share."""
    steps = [step for step in steps if overlap(step["rows"], rows)]
    remedy = "Move it directly in front of this operator and keep refit_steps on, so that each fold repeats it."
    if seen := [step for step in steps if _has_seen_labels(step, label)]:
        yield (
            "leakage",
            f"{_listed(seen)} fitted on the labels of rows that the folds hold out, so the metrics are too optimistic. "
            + remedy,
        )
    if trained := [step for step in steps if step["kind"] == "model"]:
        yield (
            "leakage",
            f"{_listed(trained)} trained on rows that the folds hold out, so any feature made from those predictions "
            "gives the labels away. Train that model on other rows.",
        )
    if repeated := [step for step in steps if step["kind"] == "repeats"]:
        yield (
            "leakage",
            f"{_listed(repeated)} run before the folds were cut and repeated rows, so folds may hold out copies of "
            "training rows. Oversample with algo_local_sample directly in front of this operator, with refit_steps on.",
        )


def _listed(steps: Sequence[Step]) -> str:
    names = list(dict.fromkeys(f'"{step["operator"]}"' for step in steps))
    shown = ", ".join(names[:5]) + (", …" if len(names) > 5 else "")
    if any("columns" in step or step.get("is_own_code") for step in steps):  # Reading the code gives no proof.
        return f"Operator{'s' if len(names) > 1 else ''} {shown} may have been"
    return f"Operator {shown} was" if len(names) == 1 else f"Operators {shown} were"
