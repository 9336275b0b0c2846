"""The operators that prepared a table, found by its lineage, to be run again for each fold.

A step that was fitted on all rows has seen those that a fold holds out. For scaling this matters little, but after
binning, feature selection or oversampling a model of pure noise can look excellent.
"""

from __future__ import annotations

from typing import Any, Literal, NamedTuple

from ..artifacts import lineage
from ..artifacts.tables import TableArtifact, read_sidecar
from ..errors import AlgorithmNotFound, ArtifactNotFound
from ..execution.scratch import Reference, Scratch
from ..manifests import registry
from ..manifests.ports import PYTHON_STEP
from ..storage import commit

# These treat each row on its own and learn nothing from the others.
ROW_WISE = {f"algo_local_{name}" for name in ("select_columns", "filter", "cast", "derive", "date_parts")}
ROW_WISE |= {f"algo_local_{name}" for name in ("replace_values", "trim_text", "split_column", "flag_rows")}

Role = Literal["fitted", "row_wise", "resampling"]


class Step(NamedTuple):
    algo_name: str
    params: dict[str, Any]
    role: Role
    source: TableArtifact
    transform: Reference | None  # what was wired to its input 1


def preparing_steps(table: TableArtifact, fold_column: str | None = None) -> list[Step]:
    """The steps from the first one that can leak up to the table. The search ends at a split, a join or the like.

    The folds are cut from the input of the first step, so a step that drops `fold_column` is repeated too.
    """
    steps: list[Step] = []
    made = [table]
    while step := _step_that_made(made[-1]):
        steps.append(step)
        made.append(step.source)
    while steps and steps[-1].role == "row_wise":
        if fold_column in made[-1].schema.names and fold_column not in made[-2].schema.names:
            break
        steps.pop()
        made.pop()
    return steps[::-1]


def _step_that_made(table: TableArtifact) -> Step | None:
    task = commit.stored_task(table.uri)
    if task is None or not table.uri.endswith("/0"):
        return None
    source, transform = (next(iter(task["inputs"].get(port) or []), None) for port in ("0", "1"))
    if source is None or source.get("type", "Table") != "Table":
        return None
    try:
        if task["algo_name"] == PYTHON_STEP:
            return _python_step(table, task["params"], TableArtifact(source["uri"]), transform)
        role = _role(task["algo_name"], task["params"], is_wired=transform is not None)
        return role and Step(task["algo_name"], task["params"], role, TableArtifact(source["uri"]), transform)
    except (AlgorithmNotFound, ArtifactNotFound):
        return None  # What cannot be run again is named by `not_refitted`.


def _python_step(
    table: TableArtifact, params: dict[str, Any], source: TableArtifact, wired: Reference | None
) -> Step | None:
    """The step gets the ports of the other transforms, so that a fold's fit can be wired to its held-out rows."""
    if "python_step" not in table.sidecar:
        return None
    facts = table.sidecar["python_step"]
    port = {"name": "fitted_transform", "type": "Transform"}
    ports = {
        "inputs": [(params["inputs"] or ["table"])[0], port | {"required": False}],
        "outputs": [(params["outputs"] or ["table"])[0], port],
    }
    if facts["is_fitted"] and wired is None:
        return Step(PYTHON_STEP, params | ports, "fitted", source, None)
    if facts["fault"] is not None:  # It looks at other rows, so it has to see each part of a fold on its own.
        return Step(PYTHON_STEP, params | ports, "fitted", source, wired)
    return Step(PYTHON_STEP, params | ports, "row_wise", source, {"uri": table.transforms[-1], "type": "Transform"})


def _role(algo_name: str, params: dict[str, Any], *, is_wired: bool) -> Role | None:
    if algo_name in ROW_WISE:
        return "row_wise"
    if algo_name == "algo_local_sample":
        return "resampling" if params["method"] in ("oversample", "undersample") or params["replace"] else None
    manifest = registry.find(algo_name).manifest
    inputs, outputs = ([port["type"] for port in manifest[side]] for side in ("inputs", "outputs"))
    if inputs == outputs[:2] == ["Table", "Transform"]:
        return "row_wise" if is_wired else "fitted"
    return None


def not_refitted(base: TableArtifact, steps: list[Step]) -> list[str]:
    """The operators whose fitted transforms the folds share."""
    shared = [*base.transforms, *(step.transform["uri"] for step in steps if step.transform)]
    makers = [sidecar["created_by"] for sidecar in map(read_sidecar, shared) if not sidecar.get("row_wise")]
    return [each["operator_id"] for each in makers if each["algo_name"].replace("_dc_", "_local_") not in ROW_WISE]


def shared_lineage(base: TableArtifact, steps: list[Step]) -> list[lineage.Step]:
    """The lineage that all folds have in common."""
    sidecars = [base.sidecar, *(read_sidecar(step.transform["uri"]) for step in steps if step.transform)]
    return [step for sidecar in sidecars for step in lineage.steps_of(sidecar)]


def prepared(scratch: Scratch, steps: list[Step], training: Reference, held: Reference) -> tuple[Reference, Reference]:
    """Both parts of a fold after the steps, which learn from the training part and resample only that."""
    for step in steps:
        made = scratch.run(step.algo_name, step.params, training, step.transform)
        training = made["0"]
        if step.role != "resampling":
            fitted = made["1"] if made.get("1", {}).get("type") == "Transform" else None
            held = scratch.run(step.algo_name, step.params, held, fitted)["0"]
    return training, held
