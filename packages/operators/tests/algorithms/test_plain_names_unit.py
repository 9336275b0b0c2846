"""Short manifests, and plain names where they reach Python."""

from __future__ import annotations

import json
from pathlib import Path

import pyarrow as pa
import pytest

from celeriac.errors import InvalidParams
from celeriac.manifests import registry
from uploads import IS_WIDE, X
from workspace import Workspace


def test_a_short_manifest_is_completed_as_the_scheduler_completes_it(tmp_path: Path) -> None:
    case = json.loads((Path(__file__).parents[4] / "test/data/short-manifest.json").read_text())
    path = tmp_path / "algo_local_drop_outliers.json"
    path.write_text(json.dumps(case["given"]))
    assert registry.read_manifest(path) == case["completed"]


def test_a_trainer_can_be_named_plainly_by_a_value_of_the_run(workspace: Workspace) -> None:
    table = workspace.table(pa.Table.from_pandas(X.assign(y=IS_WIDE)))
    plain, full = (
        workspace.run("algo_local_cross_validate", {"algorithm": name, "y_col": "y", "folds": 2}, table).metrics["auc"]
        for name in ("logistic_regression", "algo_local_model_2c_l")
    )
    assert plain == full


def test_an_error_of_an_operator_gives_the_plain_name_of_the_parameter(workspace: Workspace) -> None:
    table = workspace.table(pa.Table.from_pandas(X.assign(y=IS_WIDE)))
    with pytest.raises(InvalidParams) as raised:
        workspace.run("algo_local_model_2c_l", {"y_col": "y", "pre_value": "yes"}, table)
    assert str(raised.value).endswith("(pre_value is also called positive)")
