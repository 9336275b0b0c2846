"""Reads a stored object into the interface that the readers of all formats share."""

from __future__ import annotations

from pathlib import Path

from ..artifacts.model_signature import input_type
from ..tabular.columns import is_list, logical_type
from .input_columns import Column
from .objects.archive import read_archive
from .objects.model import StoredObject
from .predictor import Predictor


def read_object(path: Path) -> Predictor:
    """Runs none of the object's code and installs nothing: `StoredObject.start` does."""
    stored = StoredObject(read_archive(path))
    description, categories = stored.description, stored.description["categories"]
    return Predictor(
        library=description["library"],
        version=description["version"],
        algorithm=description["algorithm"],
        task=stored.meaning["task"],
        columns=[
            Column(
                field.name,
                str(field.type) if is_list(field.type) else input_type(logical_type(field.type)),
                categories.get(field.name, ()),
            )
            for field in stored.rows.schema
        ],
        is_named=True,
        predict=stored.predict,
        classes=stored.meaning["classes"],
        has_probabilities=stored.meaning["has_probabilities"],
        prepare=stored.prepare,
        stored=stored,
    )
