"""Sends raw rows through a written deployment as a request, and compares the answers with the DAG's scores."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pyarrow as pa

from ...artifacts.models import PLAIN_FILE, ModelArtifact, Scores
from ...artifacts.tables import SIDECAR_FILE, TableArtifact
from ...artifacts.transforms import apply_chain
from ...storage import storage, strict_json, uris
from ...transforms import Transform
from ...transforms.python_step import PythonStep
from ..deployments import Deployment, build_requests
from .interpreter import Interpreter, ModelFailed
from .replay import find_unstable_operators
from .report import build_report, describe_outside_files, describe_trainer
from .sample import draw_raw_extremes, keep_accepted
from .scores import largest_difference, read_answers
from .steps import find_unserved_steps

_BUILT_IN = Path(__file__).parents[2] / "algorithms"


def runs_user_code(model: ModelArtifact, chain: list[Transform]) -> bool:
    """Only such a model can depend on the state of an interpreter. Any other is a function of its files."""
    is_built_in = (_BUILT_IN / f"{model.sidecar['algorithm']}.json").exists()
    return not (is_built_in or model.portable().file == PLAIN_FILE) or any(isinstance(t, PythonStep) for t in chain)


def choose_extremes(
    model: ModelArtifact, chain: list[Transform], raw: TableArtifact, sample: pa.Table, deployment: Deployment
) -> pa.Table:
    """The extreme rows that the model accepts and that `sample` lacks."""

    def spell(rows: pa.Table) -> list[dict[str, Any]]:
        return build_requests(rows, deployment.signature)

    extremes = draw_raw_extremes(raw, deployment.signature, runs_code=runs_user_code(model, chain))
    if extremes is None:
        return sample.slice(0, 0)
    extremes = keep_accepted(extremes, lambda rows: (deployment.predict(spell(rows)), _score(model, chain, rows)))
    known = spell(sample)
    return extremes.filter(pa.array([row not in known for row in spell(extremes)], pa.bool_()))


def check_serving(
    deployment: Deployment,
    parts: list[pa.Table],
    interpreter: Interpreter | None,
    model: ModelArtifact,
    chain: list[Transform],
    tolerance: float,
) -> dict[str, Any]:
    """See `build_report`. The `interpreter` scores if there is one."""
    steps, difference, failure = find_unserved_steps(model, chain), 0.0, None
    if interpreter is not None:
        model = model.portable()  # Importing scikit-learn would take most of the interpreter's time.
    try:
        if interpreter is not None:
            interpreter.load(_read_files(deployment.model.uri, model))
            steps += find_unstable_operators(interpreter, model, chain)
        for rows in filter(len, parts):
            request = build_requests(rows, deployment.signature)
            answers = interpreter.call("predict", request) if interpreter else deployment.predict(request)
            difference = max(difference, largest_difference(read_answers(answers), _score(model, chain, rows), model))
    except ModelFailed as problem:
        failure = str(problem)
    known = describe_trainer(model.sidecar) + describe_outside_files(deployment)
    return build_report(steps, parts, difference, tolerance, failure, known, is_relative=model.is_regression)


def _score(model: ModelArtifact, chain: list[Transform], rows: pa.Table) -> Scores:
    return model.score(model.matrix(apply_chain(chain, rows, serving=True)))


def _read_files(place: str, model: ModelArtifact) -> dict[str, bytes]:
    sidecar = json.loads(storage.read_bytes(uris.join(place, SIDECAR_FILE)))
    return {
        SIDECAR_FILE: strict_json.dumps(sidecar | {"files": [model.file]}),
        model.file: storage.read_bytes(uris.join(model.uri, model.file)),
        **{name: storage.read_bytes(uris.join(place, name)) for name in sidecar["chain"]},
    }
