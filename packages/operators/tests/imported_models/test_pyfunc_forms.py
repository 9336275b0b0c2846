"""The parts of a python_function import that need no MLflow: refusals, requirements, inputs and answers."""

from __future__ import annotations

import io
import json
import re
import tarfile
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

from celeriac.errors import InvalidInput, OperatorError
from celeriac.imported.pyfunc.answers import answer_columns, describe_answers
from celeriac.imported.pyfunc.requirements import read_requirements, resolve
from celeriac.imported.pyfunc.signature import read_layout
from celeriac.imported.pyfunc.values import build_input, split_rows
from uploads import MODELS, imported
from workspace import Workspace


def packed(inputs: Any = None, python: str | None = None, **files: str | None) -> bytes:
    """A file without content is a link."""
    facts = {
        "flavors": {"python_function": {"python_version": python}},
        "signature": {"inputs": json.dumps(inputs or [])},
    }
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for name, text in {"MLmodel": json.dumps(facts), "requirements.txt": "", **files}.items():
            entry = tarfile.TarInfo(f"model/{name}")
            entry.size, entry.type = (0, tarfile.SYMTYPE) if text is None else (len(text), tarfile.REGTYPE)
            archive.addfile(entry, io.BytesIO((text or "").encode()))
    return content.getvalue()


def tensor(dtype: str, shape: list[int], name: str | None = None) -> dict[str, Any]:
    return {"type": "tensor", "name": name, "tensor-spec": {"dtype": dtype, "shape": shape}}


REFUSED = {
    "saved with Python 3.8.10": packed(python="3.8.10"),
    '"model/weights" in the archive is a link': packed(weights=None),
    "leads out of the directory": packed(**{"../../outside": "x"}),
    '"photo" has the type binary': packed([{"name": "photo", "type": "binary"}]),
    "shape [-1, -1]": packed([tensor("int64", [-1, -1])]),
    '"../other.txt" leads out': packed(**{"requirements.txt": "-r ../other.txt"}),
    "includes itself": packed(**{"requirements.txt": "-r requirements.txt"}),
    "belong in the worker's pip or uv settings": packed(**{"requirements.txt": "--extra-index-url file:///wheels"}),
    "cannot be installed: No solution found": packed(**{"requirements.txt": "rates==9"}),
}


@pytest.mark.parametrize("message", REFUSED)
@pytest.mark.usefixtures("wheels")
def test_a_bad_model_gets_one_message_and_no_retry(workspace: Workspace, message: str) -> None:
    with pytest.raises(OperatorError, match=re.escape(message)) as caught:
        imported(workspace, REFUSED[message])
    assert not caught.value.retryable


@pytest.mark.parametrize(("model", "flavor"), [(packed(), None), (MODELS / "mlflow-onnx", "python_function")])
def test_only_a_role_that_may_run_code_registers_one(workspace: Workspace, model: Any, flavor: str | None) -> None:
    with pytest.raises(InvalidInput, match="runs its own code, so only an admin"):
        imported(workspace, model, may_run_code=False, flavor=flavor)


def test_requirements_are_read_as_pip_reads_them(tmp_path: Path) -> None:
    (tmp_path / "requirements.txt").write_text("\ufeff# saved\r\nrates \\\n>=2  # why\r\n\n-r more.txt\n-c pins.txt\n")
    (tmp_path / "more.txt").write_text("units")
    (tmp_path / "pins.txt").write_text("Rates<3")
    assert read_requirements(tmp_path, "3.1.0") == (["rates >=2", "units", "mlflow-skinny==3.1.0"], ["Rates<3"])


@pytest.mark.usefixtures("wheels")
def test_a_constraint_binds_only_a_package_that_is_needed() -> None:
    requirements, versions = resolve(["rates"], ["Rates<3", "absent==1"])
    assert (requirements, versions["rates"]) == (["rates", "Rates<3"], "2.0")


def test_named_tensors_get_their_columns_and_no_number_wraps_around() -> None:
    layout = read_layout([tensor("float32", [-1, 1, 2], "point"), tensor("uint8", [-1], "level")], is_type_hint=False)
    frame = pd.DataFrame({"point_0": [1.5], "point_1": [2.5], "level": [3]})
    assert [column.name for column in layout.columns] == list(frame)
    given = build_input(layout.build_request(frame))
    assert {name: (values.tolist(), values.dtype) for name, values in given.items()} == {
        "point": ([[[1.5, 2.5]]], np.float32),
        "level": ([3], np.uint8),
    }
    for level, message in (256, "cannot hold 256"), (np.nan, "cannot hold a missing value"):
        with pytest.raises(ValueError, match=message):
            build_input(layout.build_request(frame.assign(level=level)))


@pytest.mark.parametrize(
    ("output", "answers"),
    [
        (np.array([np.nan, 2**60], object), [None, str(2**60)]),
        (pd.Series([1, None], dtype="Int64"), [1, None]),
        (pd.Categorical(["a", "b"]), ["a", "b"]),
        (np.array(["2026-01-02", "NaT"], "datetime64[ns]"), ["2026-01-02T00:00:00", None]),
        ({"y": np.array([1, 2]), "by": "v1"}, [{"y": 1, "by": "v1"}, {"y": 2, "by": "v1"}]),
    ],
)
def test_outputs_become_json(output: Any, answers: list[Any]) -> None:
    assert split_rows(output, 2) == answers


def test_a_table_keeps_the_types_of_the_registration() -> None:
    described = describe_answers([{"n": 1, "p": 0}], [{"name": "p", "type": "double"}])
    columns = answer_columns("y", [{"n": 2.0, "p": 0.5, "new": "ü"}, None], described)
    assert {name: values.to_pylist() for name, values in columns.items()} == {
        "y": ['{"n": 2.0, "p": 0.5, "new": "ü"}', None],
        "y_n": [2, None],
        "y_p": [0.5, None],
    }
    with pytest.raises(InvalidInput, match=r'answered 2.5 for "y_n", which had the type integer'):
        answer_columns("y", [{"n": 2.5}], described)
