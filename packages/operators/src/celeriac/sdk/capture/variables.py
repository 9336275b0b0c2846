"""Finds calls of `variable` in code that travels to a worker."""

from __future__ import annotations

import ast
from collections.abc import Iterable

from ..errors import DagError
from .bundle import Bundle


def refuse_travelling_variables(bundles: Iterable[Bundle]) -> None:
    """A worker has no project file, so code that it runs cannot call `variable`."""
    for bundle in bundles:
        for path, text in bundle.files.items():
            if not (path.endswith(".py") and isinstance(text, str) and "variable" in text and "celeriac" in text):
                continue
            for node in ast.walk(ast.parse(text.removeprefix("\ufeff"))):
                if isinstance(node, ast.Call) and ast.unparse(node.func) in ("variable", "celeriac.variable"):
                    raise DagError(
                        f"this code travels with {bundle.function} to a worker, which has no variables; "
                        "call variable() in the @dag function, and pass its value to the operator",
                        f"{bundle.origins.get(path, path)}, line {node.lineno}",
                    )
