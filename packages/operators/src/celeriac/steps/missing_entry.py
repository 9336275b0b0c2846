"""Recognises a script that was given as an ordinary step, before importing it runs hours of training."""

from __future__ import annotations

import ast
import re

from ..errors import InvalidParams
from .source import Source

_SIGNS = re.compile(r"__main__|\.argv\b|\.parse_args\(|\bclick\.|\bmlflow\.|\.fit\(")
# With these, a module can define names that its text does not show.
_DYNAMIC = re.compile(r"\b(exec|globals|locals|setattr)\(|\bvars\(\)|\bmodules\[")


def create_missing_entry(name: str) -> InvalidParams:
    return InvalidParams(
        f"{name} must define run(inputs, params), or fit(frame) and transform(frame, state); "
        "to call something else, name it in the parameter function; to run it as a script, set script: true"
    )


def is_plain_script(source: Source) -> bool:
    """False if there is any doubt."""
    text = source["code"] or source["files"].get(source["file"] or "")
    if source["function"] is not None or not isinstance(text, str) or not _SIGNS.search(text):
        return False
    try:
        nodes = list(ast.walk(ast.parse(text)))
    except (SyntaxError, ValueError):
        return False
    # `with mlflow.start_run() as run` defines no function.
    managed = {node.optional_vars for node in nodes if isinstance(node, ast.withitem)}
    binding = [node for node in nodes if node not in managed and not isinstance(getattr(node, "ctx", None), ast.Load)]
    names = {getattr(node, field, None) for node in binding for field in ("id", "name", "asname")}
    return names.isdisjoint({"run", "fit", "*"}) and not _DYNAMIC.search(text)
