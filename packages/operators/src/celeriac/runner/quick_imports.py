"""Skips work that importing SciPy does for documentation and for development tools."""

from __future__ import annotations

import contextlib
import importlib
from collections.abc import Iterator
from types import ModuleType
from typing import Any

# The docstring helpers are private to SciPy, so only the release in `requirements.lock` is touched.
KNOWN_SCIPY = "1.17."


def defer_numpy_tools() -> None:
    """Loads `numpy.f2py` and `numpy.testing` on first use. SciPy imports them by reading all of NumPy's names."""
    numpy = importlib.import_module("numpy")
    for name in ("f2py", "testing"):
        vars(numpy).setdefault(name, _DeferredModule(f"numpy.{name}"))


class _DeferredModule(ModuleType):
    """Unlike `LazyLoader`'s modules, it is not in `sys.modules`, where every scan of that table would load it."""

    def __getattr__(self, name: str) -> object:
        return getattr(importlib.import_module(self.__name__), name)


@contextlib.contextmanager
def keep_scipy_docstrings() -> Iterator[None]:
    """Functions that SciPy defines within the block keep their docstrings as written, without generated notes."""
    if not importlib.import_module("scipy").__version__.startswith(KNOWN_SCIPY):
        yield
        return
    parser = importlib.import_module("scipy._lib._docscrape").FunctionDoc
    original = parser.__init__, parser.__str__
    parser.__init__, parser.__str__ = _skip_parsing, _format_unchanged
    try:
        yield
    finally:
        parser.__init__, parser.__str__ = original


def _skip_parsing(self: Any, function: object, *_args: object, **_options: object) -> None:
    self._f = function
    self._parsed_data = {section: [] for section in self.sections}


def _format_unchanged(self: Any) -> str:
    return f"\n{self._f.__doc__ or ''}"  # Callers drop the first line, which they take for the signature.
