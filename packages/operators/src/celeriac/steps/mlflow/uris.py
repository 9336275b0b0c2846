"""MLflow's addresses of models."""

from __future__ import annotations

from pathlib import Path


def is_model_uri(value: object) -> bool:
    return isinstance(value, str) and value.startswith(("models:/", "runs:/"))


def read_model_uri(file: Path) -> str | None:
    """None if the file holds anything else."""
    with file.open("rb") as stream:
        text = stream.read(4096).decode(errors="replace").strip()
    return text if is_model_uri(text) else None
