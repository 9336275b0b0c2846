"""ONNX models, run by ONNX Runtime. A graph does not say what its outputs mean, so one trial row finds that out."""

from __future__ import annotations

import math
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd

from ..artifacts.models import Scores
from ..errors import InvalidInput
from ..runtime.compat import zip
from ..runtime.extras import import_extra
from .input_columns import Column, numbered
from .predictor import Predictor, one_per_row

_NUMPY_NAMES = {"float": "float32", "double": "float64", "string": "object"}
_COLUMN_TYPES = {"O": "string", "b": "boolean"}
# These are the numbers of fields in onnx.proto.
_GRAPH, _NODE, _ATTRIBUTE, _NAME, _INTS, _STRINGS = 7, 1, 5, 1, 8, 9


class _Input:
    """An input tensor, whose values of one row are as many columns."""

    def __init__(self, spec: Any, is_alone: bool) -> None:
        if not spec.type.startswith("tensor(") or not spec.shape or not all(isinstance(n, int) for n in spec.shape[1:]):
            raise InvalidInput(
                f'the input "{spec.name}" is a {spec.type} of shape {spec.shape}; '
                "export the model with tensors in which only the first dimension, the rows, varies"
            )
        element = spec.type.removeprefix("tensor(").removesuffix(")")
        self.name, self.shape = spec.name, spec.shape
        self.dtype = np.dtype(_NUMPY_NAMES.get(element, element))
        width = math.prod(spec.shape[1:])
        self.names = [spec.name] if width == 1 else numbered(width, "x" if is_alone else f"{spec.name}_")

    def tensor(self, frame: pd.DataFrame) -> np.ndarray:
        values = frame[self.names].to_numpy()
        if self.dtype.kind != "f" and pd.isna(values).any():
            raise ValueError(f'the input "{self.name}" takes no missing values')
        with np.errstate(over="ignore", invalid="ignore"):
            tensor = values.astype(self.dtype)
        if self.dtype.kind in "iu" and (tensor != values).any():
            raise ValueError(f'the input "{self.name}" takes whole numbers ({self.dtype})')
        return tensor.reshape(len(frame), *self.shape[1:])


def read_onnx(path: Path) -> Predictor:
    runtime = import_extra("onnxruntime")
    options = runtime.SessionOptions()
    options.intra_op_num_threads = 1  # The worker has a process for every core already.
    options.log_severity_level = 4  # Errors are raised, and need not be printed as well.
    session = runtime.InferenceSession(str(path), options, providers=["CPUExecutionProvider"])
    inputs = [_Input(spec, len(session.get_inputs()) == 1) for spec in session.get_inputs()]
    columns = [Column(name, _COLUMN_TYPES.get(each.dtype.kind)) for each in inputs for name in each.names]

    def run(frame: pd.DataFrame) -> list[np.ndarray]:
        # A model that was exported without a dynamic axis takes one row at a time.
        step = 1 if inputs[0].shape[0] == 1 else len(frame)
        tensors = {each.name: each.tensor(frame) for each in inputs}
        starts = range(0, len(frame), step)
        parts = [session.run(None, {name: rows[at : at + step] for name, rows in tensors.items()}) for at in starts]
        return [np.concatenate(output) for output in zip(*parts, strict=True)]

    classes = _class_labels(path)
    try:
        trial = run(pd.DataFrame({column.name: ["" if column.type == "string" else 0] for column in columns}))
    except Exception:
        # An encoder in the graph may refuse a made-up category. Any other cause comes up again with the sample.
        trial = [_declared_output(spec, classes) for spec in session.get_outputs()]
    labels, numbers = _split(trial, classes)
    width = 0 if numbers is None else numbers.shape[1]
    has_probabilities = width > 1 and _are_probabilities(numbers)
    if labels is None and width > 1 and not has_probabilities:
        raise InvalidInput(
            f"the model gives {width} numbers for a row, which are not probabilities; end it with Softmax"
        )
    is_by_position = has_probabilities and len(classes) != width
    served = list(range(width)) if is_by_position else classes

    def predict(frame: pd.DataFrame) -> Scores:
        labels, numbers = _split(run(frame), classes)
        if has_probabilities and not _are_probabilities(numbers):
            raise ValueError("its scores are not probabilities")
        if has_probabilities and (is_by_position or labels is None):
            labels = np.asarray(served)[numbers.argmax(axis=1)]
        return Scores(one_per_row(numbers if labels is None else labels), numbers if has_probabilities else None)

    return Predictor(
        library="onnxruntime",
        version=runtime.__version__,
        algorithm="ONNX",
        task="classification" if served else "regression" if labels is None else "clustering",
        columns=columns,
        is_named=len(inputs) == len(columns) > 1,
        predict=predict,
        classes=served,
        has_probabilities=has_probabilities,
        needs_class_names=is_by_position and labels is not None,
    )


def _are_probabilities(numbers: np.ndarray) -> bool:
    return bool(numbers.min() >= -1e-4 and np.abs(numbers.sum(axis=1) - 1).max() < 1e-2)


def _declared_output(spec: Any, classes: list[Any]) -> np.ndarray:
    """What an output would hold for one row, judged by its type and its name."""
    if "float" not in spec.type and "double" not in spec.type:
        return np.zeros(1, dtype=np.int64)
    width = len(classes) or math.prod(size for size in spec.shape[1:] if isinstance(size, int))
    return np.full((1, width), 1 / width if "prob" in spec.name else 0.0)


def _split(outputs: list[np.ndarray], classes: list[Any]) -> tuple[np.ndarray | None, np.ndarray | None]:
    """The output of labels and the output of numbers; either may be absent."""
    labels, numbers = [], []
    for output in outputs:
        if isinstance(output[0], dict):
            numbers.append(np.array([[row[label] for label in classes] for row in output]))
        elif output.dtype.kind == "f":
            numbers.append(output.reshape(len(output), -1))
        else:
            labels.append(output)
    if len(labels) > 1 or len(numbers) > 1:
        raise InvalidInput(
            f"the model has {len(outputs)} outputs; export it with one value, or with label and probabilities"
        )
    return next(iter(labels), None), next(iter(numbers), None)


def _class_labels(path: Path) -> list[Any]:
    """The labels of the last classifier in the graph. ONNX Runtime does not show the attributes that hold them."""
    nodes = _fields(_fields(path.read_bytes(), _GRAPH)[0], _NODE)
    for attribute in (each for node in reversed(nodes) for each in _fields(node, _ATTRIBUTE)):
        if b"classlabels_" in attribute[:32] and _fields(attribute, _NAME)[0].startswith(b"classlabels_"):
            texts = [text.decode() for text in _fields(attribute, _STRINGS)]
            return texts or np.array(_fields(attribute, _INTS), dtype=np.uint64).astype(np.int64).tolist()
    return []


def _fields(message: bytes, number: int) -> list[Any]:
    from google.protobuf.empty_pb2 import Empty
    from google.protobuf.unknown_fields import UnknownFieldSet

    return [field.data for field in UnknownFieldSet(Empty.FromString(message)) if field.field_number == number]
