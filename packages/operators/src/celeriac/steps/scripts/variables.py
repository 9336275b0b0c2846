"""What a script's `env` may hold. `script-step.ts` has the same rules."""

from __future__ import annotations

import re

_MLFLOW = re.compile("MLFLOW_(TRACKING_(URI|TOKEN|USERNAME|PASSWORD|AUTH|AWS_SIGV4)|REGISTRY_URI|RUN_CONTEXT)")


def find_variable_fault(name: str, value: object, *, has_mlflow: bool) -> str | None:
    if not (name.isascii() and name.isidentifier()):
        return "a variable's name has only letters, digits and underscores, and cannot start with a digit"
    if name.startswith("CELERIAC_"):
        return "names that start with CELERIAC_ are reserved; choose another"
    if has_mlflow and _MLFLOW.fullmatch(name):
        return "the connection in mlflow controls this variable; remove it from env"
    if not isinstance(value, (str, int, float)):
        return "a variable must be a string, a number or a boolean"
    if "${{" in str(value):
        return "a variable has a fixed value; pass the values of a run in args"
    return "a variable cannot contain a NUL" if "\0" in str(value) else None
