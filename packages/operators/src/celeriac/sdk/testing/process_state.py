"""Undoes what an operator changes in the caller's process, because in a run those changes end with its attempt."""

from __future__ import annotations

import ast
import decimal
import functools
import inspect
import locale
import multiprocessing
import os
import random
import sys
import threading
import time
import warnings
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from typing import Any

import numpy as np
import pandas as pd
import sklearn

from ...runtime.fork_state import stop_joblib_workers

_lock = threading.RLock()
_ABSENT = object()


@contextmanager
def restore_state(variables: Mapping[str, str], code: Iterable[ast.Module]) -> Iterator[None]:
    """Sets the environment `variables` and fresh random seeds. `code` is searched for assignments to libraries."""
    with (
        _lock,
        decimal.localcontext(),
        np.errstate(**np.geterr()),
        np.printoptions(),
        sklearn.config_context(),
        warnings.catch_warnings(),
        ExitStack() as undo,
    ):
        undo.callback(_restore_environment, dict(os.environ))
        undo.callback(_restore_pandas_options, _read_pandas_options())
        undo.callback(locale.setlocale, locale.LC_ALL, locale.setlocale(locale.LC_ALL))
        undo.callback(sys.setrecursionlimit, sys.getrecursionlimit())
        undo.callback(random.setstate, random.getstate())
        undo.callback(np.random.set_state, np.random.get_state())
        undo.callback(multiprocessing.set_start_method, multiprocessing.get_start_method(allow_none=True), force=True)
        # They would keep the operator's modules, and a working folder that is about to be deleted.
        undo.callback(stop_joblib_workers)
        for tree in code:
            for owner, name in _list_patched(tree):
                undo.callback(_restore_attribute, owner, name, vars(owner).get(name, _ABSENT))
        os.environ.update(variables)
        random.seed()
        np.random.seed()
        yield


def _restore_environment(variables: dict[str, str]) -> None:
    has_other_zone = os.environ.get("TZ") != variables.get("TZ")
    for name in os.environ.keys() - variables.keys():
        del os.environ[name]
    os.environ.update(variables.items() - os.environ.items())
    if has_other_zone and hasattr(time, "tzset"):
        time.tzset()


def _read_pandas_options(group: object = pd.options, prefix: str = "") -> dict[str, Any]:
    options: dict[str, Any] = {}
    # Reading a deprecated option warns.
    with warnings.catch_warnings(action="ignore"):
        for name in dir(group):
            value = getattr(group, name)
            is_group = isinstance(value, type(pd.options))
            options |= _read_pandas_options(value, f"{prefix}{name}.") if is_group else {prefix + name: value}
    return options


def _restore_pandas_options(options: dict[str, Any]) -> None:
    for name, value in _read_pandas_options().items():
        if options.get(name, value) is not value:
            pd.set_option(name, options[name])


def _list_patched(tree: ast.Module) -> Iterator[tuple[object, str]]:
    """The attributes of loaded modules and their classes that the code assigns, as in `pd.DataFrame.total = …`."""
    imported: dict[str, str] = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            for each in node.names:
                top = each.name.partition(".")[0]
                imported[each.asname or top] = each.name if each.asname else top
        elif isinstance(node, ast.ImportFrom) and not node.level:
            imported |= {each.asname or each.name: f"{node.module}.{each.name}" for each in node.names}
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and not isinstance(node.ctx, ast.Load):
            first, *rest = ast.unparse(node.value).split(".")
            top, *path = [*imported.get(first, "").split("."), *rest]
            owner: object = functools.reduce(lambda found, name: getattr(found, name, None), path, sys.modules.get(top))
            if inspect.ismodule(owner) or inspect.isclass(owner):
                yield owner, node.attr


def _restore_attribute(owner: object, name: str, value: object) -> None:
    if vars(owner).get(name, _ABSENT) is value:
        return
    if value is _ABSENT:
        delattr(owner, name)
    else:
        setattr(owner, name, value)
