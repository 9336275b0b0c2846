"""Follows a value back to all the code that it was computed from."""

from __future__ import annotations

import ast
import inspect
import math
import os
import sys
import time
from collections.abc import Iterator
from typing import Any

from ..capture.changes import is_to_variable, list_changes
from ..capture.meanings import (
    enter_call,
    find_assigned,
    is_from_sdk,
    list_calls,
    list_objects,
    list_results,
    name_callee,
    read_key,
    resolve,
    select_items,
)
from ..capture.scopes import Code, Function, Scope

# Code, and the one attribute or item of its value that matters, or `...` for all of it.
Part = tuple[Code, Any]
# The environment may say where a server or a table is, or what to log, but the DAG does not keep that.
_SET_UP_LOCALLY = {"Client", "Dataset", "Run", "Model", "DataFrame", "Logger", "RootLogger", "ArgumentParser"}
_CLOCKS = (time.time, time.time_ns, time.monotonic, time.perf_counter)
# With this number of arguments, these functions use the current time.
_DEFAULT_CLOCKS = ((time.strftime, 1), (time.localtime, 0), (time.gmtime, 0), (time.ctime, 0), (time.asctime, 0))


def trace(starts: list[Code]) -> Iterator[tuple[Code, ...]]:
    """A path from one of `starts` to each piece of code that contributes to it."""
    pending: list[tuple[tuple[Code, ...], Any]] = [((start,), ...) for start in reversed(starts)]
    seen: set[Part] = set()
    while pending:
        path, key = pending.pop()
        if (path[-1], key) not in seen:
            seen.add((path[-1], key))
            yield path
            pending += [((*path, code), part) for code, part in _list_inputs(path[-1], key)]


def list_conditions(code: Code) -> Iterator[Code]:
    """The expressions that decide whether, or how often, the code runs."""
    for node in code.list_ancestors():
        match node:
            case ast.If(test) | ast.While(test) | ast.For(iter=test) | ast.IfExp(test) | ast.Match(test):
                yield code.at(test)
            case ast.FunctionDef() | ast.Lambda():
                return
        for earlier in getattr(code.unit.parents.get(node), "body", ()) if isinstance(node, ast.stmt) else ():
            is_exit = isinstance(earlier, ast.If) and isinstance(earlier.body[-1], ast.Return | ast.Continue)
            if is_exit and earlier.lineno < node.lineno:
                yield code.at(earlier.test)


def reads_environment(code: Code) -> bool:
    readers = (os.environ, os.getenv, os.path.expandvars)
    is_name = isinstance(code.node, ast.Name | ast.Attribute)
    return is_name and any(each is reader for each in list_objects(code) for reader in readers)


def reads_clock(code: Code) -> bool:
    match code.node:
        case ast.keyword("default_factory", value):
            return reads_clock(code.at(ast.Call(value, [], [])))
        case ast.Call(function, args, keywords) if not enter_call(code):
            name = name_callee(code.at(function))
            if name in ("Timestamp", "to_datetime", "datetime64", "Period", "date_range"):
                return any(read_key(each) in ("now", "today") for each in [*args, *(each.value for each in keywords)])
            known = filter(inspect.isbuiltin, list_objects(code.at(function)))
            is_clock = any(each in _CLOCKS or (each, len(args)) in _DEFAULT_CLOCKS for each in known)
            return is_clock or name in ("now", "utcnow", "today", "yesterday")
    return False


def draws_at_random(code: Code) -> bool:
    """A seeded draw is the same wherever it is made, so it does not count."""
    if not isinstance(code.node, ast.Call) or enter_call(code):
        return False
    name = name_callee(function := code.at(code.node.func))
    if name in ("default_rng", "RandomState", "Random"):
        return not (code.node.args or code.node.keywords)
    shared = [getattr(sys.modules.get(module), name, None) for module in ("random", "numpy.random", "secrets")]
    if any(each is draw and inspect.isroutine(draw) for each in list_objects(function) for draw in shared):
        scopes = [scope for each in (code, *list_calls(code.scope)) for scope in (each.scope, each.scope.module)]
        return not any("seed(" in ast.unparse(each.code.node) for scope in scopes for each in list_changes(scope))
    return name in ("uuid1", "uuid4", "uuid7", "urandom")


def _list_inputs(code: Code, key: Any) -> Iterator[Part]:
    node = code.node
    if isinstance(node, ast.arg | ast.alias) or isinstance(getattr(node, "ctx", None), ast.Store):
        if value := find_assigned(code):
            yield value, key
        if not isinstance(node, ast.arg | ast.alias):
            yield from ((each, ...) for each in list_conditions(code))
        if isinstance(node, ast.Name) and isinstance(code.parent.node, ast.AugAssign):
            yield from ((each, key) for each in code.scope.find_bindings(node.id, code))
        return
    match node:
        case ast.Name(name):
            yield from _list_writers(name, code.scope.find_home(name), code, key)
        case ast.Attribute(base, name):
            yield code.at(base), name
            for owner in filter(inspect.ismodule, list_objects(code.at(base))):
                if module := code.scope.project.open_module(vars(owner)):
                    yield from _list_writers(name, module, code, key)
        case ast.Subscript(base, index) | ast.Call(ast.Attribute(base, "get"), [index]) if not (
            isinstance(node, ast.Call) and enter_call(code)
        ):
            yield from ((code.at(base), read_key(index)), (code.at(index), ...))
        case ast.Dict() | ast.Tuple() | ast.List() if key is not ...:
            yield from ((code.at(each), ...) for each in select_items(node, key))
        case ast.ClassDef():
            for each in node.body:
                if isinstance(each, ast.FunctionDef) and each.name == key:
                    getter = Scope(code.scope.project, [(code.unit, each)], {}, code.scope)
                    # Only one level, because a property that leads back to its class would be opened without end.
                    yield from ((read, ...) for read in getter.order if reads_clock(read) or reads_environment(read))
                for target in each.targets if isinstance(each, ast.Assign) else [getattr(each, "target", None)]:
                    if isinstance(target, ast.Name) and key in (..., target.id):
                        yield code.at(target), ...
        case ast.Call():
            yield from _list_call_inputs(code, key)
        case ast.Lambda(spec, body):
            yield from ((code.at(each), ...) for each in [body, *spec.defaults])
        case _ if not isinstance(node, Function):
            yield from ((code.at(each), ...) for each in ast.iter_child_nodes(node))


def _list_call_inputs(call: Code, key: Any) -> Iterator[Part]:
    node, scopes = call.node, enter_call(call)
    callees = list_objects(call.at(node.func))
    classes = [each for each in callees if inspect.isclass(each)]
    is_record = any(each is dict or call.scope.project.open_import(each.__module__) for each in classes)
    if isinstance(node.func, ast.Attribute) and not callees + scopes:
        yield call.at(node.func.value), ...
    elif classes:
        if not any(map(is_from_sdk, classes)):
            yield call.at(node.func), key
    elif isinstance(node.func, ast.Attribute) and not any(
        map(inspect.ismodule, list_objects(call.at(node.func.value)))
    ):
        yield call.at(node.func.value), ...
    else:
        yield call.at(node.func), ...
    for scope in scopes:
        for result in list_results(scope):
            yield from ((result, key), *((each, ...) for each in list_conditions(result)))
        if classes:
            yield from ((each.code, ...) for each in list_changes(scope) if key in (..., each.key))
    # A function that returns a definition keeps its arguments in a closure.
    if not scopes or any(isinstance(each.node, Function) for each in resolve(call)):
        keywords = [each for each in node.keywords if not is_record or not each.arg or key in (..., each.arg)]
        yield from ((call.at(each), ...) for each in [*node.args, *keywords])


def _list_writers(name: str, home: Scope, use: Code, key: Any) -> Iterator[Part]:
    if type(home.values.get(name)).__name__ in _SET_UP_LOCALLY:
        return
    bindings = home.find_bindings(name, use)
    yield from ((each, key) for each in bindings)
    if name not in home.bindings and home.outer is None:
        for star in filter(None, map(find_assigned, home.bindings.get("*", []))):
            module = home.project.open_import(getattr(star.node.value.value, "__name__", ""))
            yield from ((each, key) for each in (module.find_bindings(name) if module else ()))
    start, end = home.order[bindings[-1]] if bindings else 0, home.order.get(use, math.inf)
    is_module = inspect.ismodule(home.values.get(name))
    for change in list_changes(home):
        is_same_part = change.key == key or (not is_module and (... in (key, change.key) or change.list_bases()[1:]))
        if (
            is_same_part
            and start <= home.order.get(change.path[0], start) <= end
            and is_to_variable(change, name, home)
        ):
            yield from ((each, ...) for each in [change.code, *list_conditions(change.path[0])])
