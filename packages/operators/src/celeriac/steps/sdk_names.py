"""The names of the SDK that a step's code needs, for clusters whose Python is too old to import the SDK itself."""

from __future__ import annotations

from typing import Annotated, Any, TypeVar

from ..connections import Connection
from .program import Model
from .step_context import StepContext

__all__ = ["Connection", "Model", "Object", "Report", "StepContext", "dag", "operator"]

_T = TypeVar("_T")
Object = Annotated[_T, "Object"]
Report = dict[str, Any]


def operator(function: Any = None, /, **_options: Any) -> Any:
    """Modules that a step imports travel whole, with their decorators. Outside a DAG, those change nothing."""
    return operator if function is None else function


dag = operator
