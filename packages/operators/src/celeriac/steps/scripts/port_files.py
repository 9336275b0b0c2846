"""Writes a script's inputs to files, and reads its outputs. `script-step.ts` checks the paths."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

import pandas as pd

from ...dataframes.frames import to_frame
from ...errors import InvalidInput, InvalidParams
from ...tabular.reading import CsvOptions, read_csv
from ...values import to_json

_DELIMITERS = {".csv": ",", ".tsv": "\t"}


def clear_output(written: str) -> None:
    """A file that came with the code must not pass for the result of this attempt."""
    path = Path(written)
    for old in [path, *path.rglob("*")]:
        if old.is_file() and old.suffix != ".py":
            old.unlink()
    (path if written.endswith("/") else path.parent).mkdir(parents=True, exist_ok=True)


def write_input(path: Path, value: Any) -> None:
    """`value` is None for an optional input that is not wired."""
    path.parent.mkdir(parents=True, exist_ok=True)
    if isinstance(value, Path):
        if path.is_dir() and value.is_dir():
            shutil.copytree(value, path, dirs_exist_ok=True)
        else:
            shutil.move(value, path)
    elif isinstance(value, dict):
        path.write_text(json.dumps(value, default=lambda each: to_json(each, str(path))), encoding="utf-8")
    elif value is not None and path.suffix in _DELIMITERS:
        value.to_csv(path, sep=_DELIMITERS[path.suffix], index=any(value.index.names))
    elif value is not None:
        value.to_parquet(path)


def read_output(path: Path, kind: str, *, is_pandas: bool) -> Any:
    """The value that a function would have returned for a port of this type."""
    try:
        if kind == "Report":
            if not isinstance(report := json.loads(path.read_bytes()), dict):
                raise ValueError('it must hold a JSON object, such as {"auc": 0.9}')
            return report
        if kind != "Table":
            return path.absolute()
        if path.suffix not in _DELIMITERS:
            return pd.read_parquet(path)
        table = read_csv(path.read_bytes(), CsvOptions(delimiter=_DELIMITERS[path.suffix]))
        return to_frame(table, is_nullable=not is_pandas)
    except (InvalidInput, ValueError, IsADirectoryError) as problem:
        raise InvalidParams(f"the script's {path} cannot be read as a {kind}: {problem}") from None
