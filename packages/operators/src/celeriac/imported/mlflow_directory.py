"""A model directory of MLflow, read without MLflow: `MLmodel` names the model's file, its signature and an example."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pandas as pd

from ..errors import InvalidInput
from ..runtime.extras import import_extra
from .archives import inside
from .input_columns import Column

PYFUNC = "python_function"
PYFUNC_HINT = f". Or run it with its own code and requirements (--flavor {PYFUNC})"
_FILE_KEYS = {"xgboost": "data", "lightgbm": "data", "onnx": "data", "sklearn": "pickled_model"}
_TYPES = {
    **dict.fromkeys(("double", "float"), "number"),
    **dict.fromkeys(("long", "integer"), "integer"),
    **{name: name for name in ("string", "boolean", "datetime")},
}


class MlflowDirectory:
    def __init__(self, root: Path) -> None:
        # Some versions of MLflow keep a copy of the file in `metadata`.
        found = [path for path in root.rglob("MLmodel") if path.parent.name != "metadata"]
        # A python_function model often has another model among its artifacts.
        found = [path for path in found if not any(other.parent in path.parent.parents for other in found)]
        if len(found) != 1:
            raise InvalidInput(
                f"the archive has {len(found) or 'no'} files named MLmodel; "
                "send the directory of one MLflow model, or the model's file by itself"
            )
        self.path = found[0].parent
        self.facts: dict[str, Any] = import_extra("yaml").safe_load(found[0].read_bytes())

    @property
    def is_only_pyfunc(self) -> bool:
        return PYFUNC in self.facts["flavors"] and not _FILE_KEYS.keys() & self.facts["flavors"]

    def signature(self, part: str) -> list[dict[str, Any]]:
        """`part` is inputs, outputs or params."""
        return json.loads((self.facts.get("signature") or {}).get(part) or "[]")

    def read_predict_settings(self) -> dict[str, Any]:
        """The method and the default params with which MLflow would call the model."""
        method = (self.facts["flavors"].get(PYFUNC) or {}).get("predict_fn") or "predict"
        settings = {} if method == "predict" else {"predict_fn": method}
        return settings | {each["name"]: each.get("default") for each in self.signature("params")}

    def model_file(self) -> Path:
        flavors = self.facts["flavors"]
        flavor = next((name for name in _FILE_KEYS if name in flavors), None)
        if flavor is None:
            raise InvalidInput(
                f"the MLflow model has the flavors {', '.join(flavors)}; "
                f"save it as one of {', '.join(_FILE_KEYS)}, {PYFUNC}"
            )
        return self._file(flavors[flavor][_FILE_KEYS[flavor]])

    def columns(self) -> list[Column]:
        """The named columns of the signature. A signature of tensors says no more than the model does."""
        inputs = self.signature("inputs")
        if not all(isinstance(each.get("name"), str) and each["type"] != "tensor" for each in inputs):
            return []
        for each in inputs:
            if each["type"] not in _TYPES:
                raise InvalidInput(f'the input "{each["name"]}" has the type {each["type"]}, which no row can hold')
        return [Column(each["name"], _TYPES[each["type"]]) for each in inputs]

    def example(self) -> pd.DataFrame | None:
        """The input example, where it is a table with named columns."""
        facts = self.facts.get("saved_input_example_info") or {}
        if facts.get("pandas_orient") != "split" or not self.columns():
            return None
        stored = json.loads(self._file(facts["artifact_path"]).read_bytes())
        frame = pd.DataFrame(stored["data"], columns=stored["columns"])
        for column in self.columns():
            if column.type == "datetime":
                frame[column.name] = pd.to_datetime(frame[column.name])
        return frame

    def _file(self, name: str) -> Path:
        path = inside(self.path, name)
        if not path.is_file():
            raise InvalidInput(f'MLmodel names the file "{name}", which is not in the directory')
        return path
