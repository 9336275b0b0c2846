"""Puts a model where the scheduler would, and imports it."""

from __future__ import annotations

import json
import shutil
import uuid
from pathlib import Path
from typing import Any

import joblib
import pandas as pd
import pyarrow as pa
from sklearn.base import BaseEstimator
from sklearn.datasets import load_iris

from celeriac.serving.deployments import Deployment
from celeriac.storage import storage, uris
from workspace import Workspace

MODELS = Path(__file__).parents[3] / "test" / "data" / "models"
_IRIS = load_iris()
X = pd.DataFrame(_IRIS.data, columns=["sepal_length", "sepal_width", "petal_length", "petal_width"])
CODES, SPECIES = _IRIS.target, _IRIS.target_names[_IRIS.target].astype(object)
MIXED = X.drop(columns="petal_width").assign(species=SPECIES)
IS_WIDE = (X.petal_width > 1.4).astype(int)


class PetalArea(BaseEstimator):
    """A transformer as people write them: it does not record its columns."""

    def fit(self, rows: pd.DataFrame, target: Any = None) -> PetalArea:
        return self

    def transform(self, rows: pd.DataFrame) -> pd.DataFrame:
        return (rows.petal_length * rows.petal_width).to_frame("area")


def imported(
    workspace: Workspace, model: Any, sample: pd.DataFrame | None = None, *, may_run_code: bool = True, **params: Any
) -> Deployment:
    """`model` is the content of a file, a file, a directory, or an object to pickle."""
    operator_id = uuid.uuid4().hex
    upload = workspace.root / "runs" / "run-1" / operator_id / "upload"
    upload.mkdir(parents=True)
    (upload / "grant.json").write_text(json.dumps({"may_run_code": may_run_code}))
    if isinstance(model, Path) and model.is_dir():
        model = Path(shutil.make_archive(str(upload), "gztar", model))
    if isinstance(model, (Path, bytes, bytearray)):
        (upload / "model").write_bytes(model.read_bytes() if isinstance(model, Path) else model)
    else:
        joblib.dump(model, upload / "model", compress=3)
    if not uris.is_local(workspace.uri):
        for file in upload.iterdir():
            storage.write_bytes(uris.join(workspace.uri, str(file.relative_to(workspace.root))), file.read_bytes())
    table = None if sample is None else workspace.table(pa.Table.from_pandas(sample, preserve_index=False))
    return Deployment.load(
        workspace.run("algo_local_model_import", params, table, operator_id=operator_id).out()["uri"]
    )
