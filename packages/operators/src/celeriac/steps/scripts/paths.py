"""Where a script finds its inputs and leaves its outputs. `script-step.ts` has the same rules."""

from __future__ import annotations

from ..mlflow.uris import is_model_uri

_TYPES = {"inputs": ("Table", "Report", "Files"), "outputs": ("Table", "Report", "Files", "Model")}
_SUFFIXES = {"Table": ".csv", "Report": ".json"}


def name_default_path(side: str, name: str, kind: str) -> str:
    return f"{side}/{name}{_SUFFIXES.get(kind, '')}"


def find_path_fault(side: str, path: str, kind: str) -> str | None:
    if kind not in _TYPES[side]:
        return f"a script's {side} are files, so they have one of the types {', '.join(_TYPES[side])}"
    if kind == "Model" and is_model_uri(path):
        return None
    if not {"", ".", ".."}.isdisjoint(path.removesuffix("/").split("/")):
        return "the path must be relative, without . or .. in it"
    if kind == "Table" and not path.endswith((".csv", ".tsv", ".parquet")):
        return "the path of a table must end with .csv, .tsv or .parquet"
    return None
