"""Runs in the model's environment. Its libraries may be any version, so only plain values get in or out."""

from __future__ import annotations

import contextlib
import importlib
import sysconfig
import traceback
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd

from ...errors import InvalidInput
from .values import build_input, plain, split_rows

_NOT_THE_MODELS = (sysconfig.get_path("stdlib"), str(Path(__file__).parents[2]), "<frozen")


class Host:
    def __init__(self, directory: str) -> None:
        """Raises InvalidInput if MLflow cannot load the model."""
        self._directory = directory
        try:
            self._model = importlib.import_module("mlflow.pyfunc").load_model(directory)
            # Traces would pile up on the worker's disk; old versions of MLflow have none. This comes second because
            # MLflow 3.19 deadlocks when a model loads another one while tracing is off.
            with contextlib.suppress(ImportError, AttributeError):
                importlib.import_module("mlflow.tracing").disable()
        except MemoryError:
            raise
        except (Exception, SystemExit) as error:
            failure = InvalidInput(f"MLflow cannot load the model: {self._explain(error)}")
            failure.user_traceback = "".join(traceback.format_exception(error)).replace(f"{directory}/", "")
            raise failure from None

    def predict(self, request: dict[str, Any]) -> list[Any] | str:
        """An answer for each row, or the reason why there is none."""
        try:
            return split_rows(self._model.predict(build_input(request)), request["rows"])
        except MemoryError:
            raise
        except (Exception, SystemExit) as error:
            return self._explain(error)

    def read_example(self) -> dict[str, list[Any]] | None:
        """The input example as columns, or None if there is none that makes a table."""
        try:
            example = self._model.metadata.load_input_example(self._directory)
            if isinstance(example, np.ndarray):
                example = example.reshape(len(example), -1)
            elif isinstance(example, dict) and all(isinstance(values, np.ndarray) for values in example.values()):
                tensors = {name: values.reshape(len(values), -1).T for name, values in example.items()}
                example = {f"{k}_{i}" if len(v) > 1 else k: v[i] for k, v in tensors.items() for i in range(len(v))}
            elif isinstance(example, dict) and not any(isinstance(values, list) for values in example.values()):
                example = [example]
            frame = pd.DataFrame(example)
            return {str(name): plain(frame[name]) for name in frame.columns} if frame.size else None
        except Exception:
            return None

    def _explain(self, error: BaseException) -> str:
        """One line with the model's own file and line. MLflow's wrappers are left out: they quote the whole input."""
        while type(error).__module__.startswith("mlflow") and (inner := error.__cause__ or error.__context__):
            error = inner
        own = [
            f"{Path(frame.filename).name}, line {frame.lineno}: "
            for frame in traceback.extract_tb(error.__traceback__)
            if not frame.filename.startswith(_NOT_THE_MODELS)
            and not frame.filename.endswith((".pyx", ".pxi"))
            and not {"site-packages", "dist-packages"} & set(Path(frame.filename).parts)
        ]
        cause = f"{type(error).__name__}: {error}".removesuffix(": ").replace(f"{self._directory}/", "")
        if isinstance(error, ModuleNotFoundError):
            cause += "; save the model with it in pip_requirements or code_paths"
        return " ".join("".join([*own[-1:], cause]).split())
