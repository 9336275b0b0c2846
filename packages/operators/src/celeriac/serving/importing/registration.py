"""The steps of an import that only a `python_function` model needs."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc

from ...artifacts.models import Scores
from ...context import Context
from ...errors import InvalidInput
from ...imported.mlflow_directory import PYFUNC
from ...imported.model import ImportedModel, RowRefused
from ...imported.objects.trials import require_row_wise
from ...imported.predictor import Predictor
from ...imported.pyfunc.answers import TOLERANCE, describe_answers
from ...imported.pyfunc.model import Pyfunc
from ...imported.pyfunc.requirements import package_name, resolve
from ...runtime.compat import zip
from ...steps.models import UnusableModel
from .inputs import given_column
from .sample_check import list_answers


def install_and_load(ctx: Context, predictor: Predictor, pyfunc: Pyfunc) -> tuple[Predictor, dict[str, Any]]:
    """The predictor with its example, and the facts that other workers need to load it in the same way."""
    ctx.progress(0, 3, "installing the requirements", at_once=True)
    example, environment = start_pyfunc(predictor, pyfunc, ctx.params["inputs"])
    if not (predictor.columns or ctx.params["inputs"] or ctx.has_input(0)) and example is None:
        raise InvalidInput(
            "the model has no signature that names its inputs; save it with a signature or an input_example, "
            "or give its inputs (--sample or --input)"
        )
    if pyfunc.params:
        ctx.warn("default_params", f"predict always gets the defaults of its params: {', '.join(pyfunc.params)}")
    return replace(predictor, example=example), environment


def start_pyfunc(
    predictor: Predictor, pyfunc: Pyfunc, inputs: list[str] | None
) -> tuple[pd.DataFrame | None, dict[str, Any]]:
    requirements, versions = resolve(pyfunc.requirements, pyfunc.constraints)
    pyfunc.start(requirements, versions)
    example = _as_sample(pyfunc.read_example(), predictor, inputs)
    return example, {"flavor": PYFUNC, "requirements": requirements, "versions": versions}


def _as_sample(example: dict[str, Any] | None, predictor: Predictor, given: list[str] | None) -> pd.DataFrame | None:
    """The example under the names of the inputs, or None if it does not fit them."""
    if example is None or any(isinstance(cell, (list, dict)) for cells in example.values() for cell in cells):
        return None
    frame, names = pd.DataFrame(example), [column.name for column in predictor.columns]
    if not predictor.is_named:
        names = [given_column(text).name for text in given] if given else names
        if not len(names) == len(predictor.columns) == frame.shape[1]:
            return None
        frame.columns = names
    if not set(names) <= set(frame.columns):
        return None
    for name, column in zip(names, predictor.columns, strict=True):
        if column.type == "datetime":
            frame[name] = pd.to_datetime(frame[name], format="ISO8601")
    return frame


def settle_answers(model: ImportedModel, pyfunc: Pyfunc, scores: Scores) -> Scores:
    """Records the types of the answers. One real number for each row makes a regression, which drift can watch."""
    answers = scores.labels.tolist()
    described = model.sidecar["imported"]["answers"] = describe_answers(answers, pyfunc.outputs)
    if described["type"] != "number" or None in answers:
        return scores
    model.sidecar["task"] = "regression"
    return Scores(scores.labels.astype(float), None)


def try_batches(model: ImportedModel, rows: pa.Table, tolerance: float = TOLERANCE) -> None:
    """Raises InvalidInput unless the model is row-wise. A single row gets a made-up neighbour."""
    answer = partial(list_answers, model)
    if rows.num_rows == 1:
        other = pa.table(
            {f.name: pc.add(rows[f.name], 1.0) if f.type == pa.float64() else rows[f.name] for f in rows.schema}
        )
        try:
            answer(other)
        except RowRefused:
            other = rows
        rows = pa.concat_tables([rows, other])
    try:
        require_row_wise(answer, rows, answer(rows), max(tolerance, TOLERANCE), rows_alone=len(rows))
    except RowRefused as refusal:
        raise InvalidInput(f"the model must take any number of rows: {refusal.reason}") from None
    except UnusableModel as problem:
        raise InvalidInput(problem.message) from None


def serving_facts(model: ImportedModel, pyfunc: Pyfunc) -> dict[str, Any]:
    imported = model.sidecar["imported"]
    named = set(map(package_name, imported["requirements"]))
    versions = {name: version for name, version in imported["versions"].items() if name in named}
    return {
        "isolated": True,
        "predict_params": pyfunc.params,
        "library_versions": {"python": model.estimator.version, **versions}
        | ({"trained_with": saved} if (saved := model.estimator.other_version) else {}),
    }
