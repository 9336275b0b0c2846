"""Finds the MLflow model that a step's output stands for, and downloads it."""

from __future__ import annotations

import contextlib
import json
from pathlib import Path
from typing import NamedTuple

from ...errors import InvalidParams
from .session import Session, is_nested

MOST_NAMED = 10


class LoggedModel(NamedTuple):
    name: str
    uri: str
    run_id: str | None


def list_logged(session: Session) -> list[LoggedModel]:
    """MLflow 2 lists a run's models in a tag. MLflow 3 has an entity for them, which needs no run."""
    if not hasattr(session.client, "search_logged_models"):
        return [
            LoggedModel(each["artifact_path"], f"runs:/{run.info.run_id}/{each['artifact_path']}", run.info.run_id)
            for run in session.runs
            for each in json.loads(run.data.tags.get("mlflow.log-model.history", "[]"))
        ]
    with session.explain_errors("list the step's models"):
        found = sorted(session.search(session.client.search_logged_models), key=lambda each: each.creation_timestamp)
    return [LoggedModel(each.name, each.model_uri, each.source_run_id) for each in found if each.status == "READY"]


def choose_logged(session: Session, name: str, advice: str, *, is_only_output: bool) -> str:
    """Returns its URI. `advice` says how the code can choose one itself."""
    # As in a `runs:/` URI, a run's last model of a name replaces the earlier ones.
    logged = list({(each.run_id, each.name): each for each in list_logged(session)}.values())
    if not logged:
        raise InvalidParams(
            f'the step logged no model to MLflow for its output "{name}"; call log_model, or {advice}. '
            "If it uses autologging, its log has MLflow's warnings"
        )
    # Nested runs are the trials of a search, whose winner is logged outside them.
    nested = {run.info.run_id for run in session.runs if is_nested(run)}
    outer = [each for each in logged if each.run_id not in nested] or logged
    fitting = [each for each in outer if each.name == name] or (outer if is_only_output else [])
    if len(fitting) != 1:
        listed = ", ".join(f"{each.name} ({each.uri})" for each in outer[:MOST_NAMED])
        raise InvalidParams(
            f'the output "{name}" does not identify one of the logged models: {listed}; '
            f"name the output after one of them, or {advice}"
        )
    return fitting[0].uri


def download_model(session: Session, uri: str, folder: Path) -> Path:
    folder.mkdir()
    with session.explain_errors(f"download {uri}"):
        path = Path(session.mlflow.artifacts.download_artifacts(uri, dst_path=str(folder)))
    print(f"downloaded the model {uri}", flush=True)
    with contextlib.suppress(session.mlflow.MlflowException, OSError):  # The importer reports a missing MLmodel.
        session.model_run = session.model_run or session.mlflow.models.Model.load(str(path)).run_id
    return path
