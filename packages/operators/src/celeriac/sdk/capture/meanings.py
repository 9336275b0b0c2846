"""Resolves an expression to the live objects or other expressions that it may stand for."""

from __future__ import annotations

import ast
import builtins
import inspect
import sys
from collections.abc import Iterator
from types import MethodType
from typing import Any

from .imports import resolve_module
from .scopes import Code, Function, Scope
from .sources import bound_name

DEEPEST_CALL = 5
MOST_MEANINGS = 50
MOST_NESTED_CALLS = 3
_MISSING = object()


def resolve(code: Code) -> list[Code]:
    """Looks through variables, containers and the user's functions. Anything else stands for itself."""
    known = code.scope.meanings
    if code.node not in known:
        # This first entry ends a cycle.
        known[code.node] = [code]
        found = dict.fromkeys(each for source in _list_sources(code) for each in resolve(source))
        known[code.node] = list(found)[:MOST_MEANINGS] or [code]
    return known[code.node]


def list_objects(code: Code) -> list[Any]:
    return [each.node.value for each in resolve(code) if isinstance(each.node, ast.Constant)]


def name_module(value: Any) -> str:
    """The module that defines a function, a class, or the class of any other object."""
    if inspect.ismodule(value):
        return value.__name__
    owner = value if inspect.isclass(value) or inspect.isroutine(value) else type(value)
    return str(getattr(owner, "__module__", None) or type(getattr(owner, "__self__", None)).__module__)


def name_callee(function: Code) -> str:
    """The function's own name, even if it was imported under another."""
    names = (getattr(each, "__name__", "") for each in list_objects(function) if callable(each))
    return str(getattr(function.node, "attr", None) or next(names, ""))


def is_from_sdk(value: Any) -> bool:
    """The `__new__` of a class with `@operator` is the SDK's too."""
    create = getattr(value.__new__, "__globals__", {}) if inspect.isclass(value) else {}
    return any(name.startswith("celeriac.sdk.") for name in (name_module(value), create.get("__name__", "")))


def find_assigned(target: Code) -> Code | None:
    """The expression that a binding gives its name. Any item of `x` is written as `x[...]`."""
    node, parent = target.node, target.parent.node
    match parent:
        case ast.Assign() | ast.AnnAssign() | ast.NamedExpr() if parent.value:
            return target.at(parent.value)
        case ast.AugAssign():
            return target.at(ast.BinOp(node, parent.op, parent.value))
        case ast.For() | ast.comprehension() if node is parent.target:
            return pick_item(target.at(parent.iter))
        case ast.Tuple() | ast.List() if whole := find_assigned(target.parent):
            return pick_item(whole, parent.elts.index(node))
        case ast.arguments():
            return target.scope.arguments.get(node.arg) or find_defaults(target.scope).get(node.arg)
        case ast.Import():
            return target.hold(sys.modules.get(node.name if node.asname else bound_name(node)))
        case ast.ImportFrom():
            module: Any = sys.modules.get(resolve_module(parent, target.scope.module.values.get("__package__") or ""))
            return target.at(ast.Attribute(ast.Constant(module), node.name, ast.Load()))
    return None


def pick_item(container: Code, key: Any = ...) -> Code:
    return container.at(ast.Subscript(container.node, ast.Constant(key), ast.Load()))


def find_defaults(scope: Scope) -> dict[str, Code]:
    spec = scope.root.node.args
    positional = zip(reversed(spec.posonlyargs + spec.args), reversed(spec.defaults), strict=False)
    pairs = [*positional, *zip(spec.kwonlyargs, spec.kw_defaults, strict=True)]
    return {each.arg: Code(default, scope.outer or scope, scope.root.unit) for each, default in pairs if default}


def list_results(scope: Scope) -> list[Code]:
    if isinstance(scope.root.node, ast.Lambda):
        return [scope.root.at(scope.root.node.body)]
    ends = [code for code in scope.order if isinstance(code.node, ast.Return | ast.Yield | ast.YieldFrom)]
    return [code.at(code.node.value) for code in ends if code.node.value]


def list_calls(scope: Scope) -> list[Code]:
    """The calls that led into a scope, from the innermost."""
    return [scope.call, *list_calls(scope.call.scope)] if scope.call else []


def enter_call(call: Code) -> list[Scope]:
    """The user's functions that a call may run, with their arguments. It never enters an operator."""
    if call.node in call.scope.callees:
        return call.scope.callees[call.node]
    scopes = call.scope.callees[call.node] = []
    active = [each.scope.root.node for each in [call, *list_calls(call.scope)]]
    for callee in resolve(call.at(call.node.func)) if len(active) <= DEEPEST_CALL else ():
        scope, given = None, [*map(call.at, call.node.args)]
        if isinstance(callee.node, Function):
            scope = Scope(call.scope.project, [(callee.unit, callee.node)], {}, callee.scope)
        elif isinstance(callee.node, ast.Constant):
            value: Any = callee.node.value
            if not callable(value) or (is_from_sdk(value) and type(value).__name__ != "Dag"):
                continue
            if inspect.isclass(value):
                value, given = value.__init__, [call.hold(None), *given]
            elif inspect.ismethod(value):
                value, given = value.__func__, [call.hold(value.__self__), *given]
            elif not hasattr(value, "__wrapped__") and not inspect.isroutine(value):
                value, given = type(value).__call__, [call.hold(value), *given]
            if inspect.isfunction(value := inspect.unwrap(value)):
                scope = call.scope.project.open_function(value)
        if scope and scope.root.node not in active:
            # The paths to a function multiply with each level, so the deeper ones share a scope.
            earlier = call.scope.project.calls.setdefault(scope.root.node, []) if len(active) > 2 else []
            if len(earlier) >= MOST_NESTED_CALLS:
                scopes.append(earlier[-1])
                continue
            earlier.append(scope)
            spec, scope.call = scope.root.node.args, call
            scope.arguments = dict(zip((each.arg for each in spec.posonlyargs + spec.args), given, strict=False))
            scope.arguments |= {each.arg: call.at(each.value) for each in call.node.keywords}
            if spec.vararg:
                rest = [each.node for each in given[len(spec.posonlyargs + spec.args) :]]
                scope.arguments[spec.vararg.arg] = call.at(ast.Tuple(rest, ast.Load()))
            if spec.kwarg:
                scope.arguments[spec.kwarg.arg] = call.at(ast.Call(call.hold(dict).node, [], call.node.keywords))
            scopes.append(scope)
    return scopes


def select_items(node: ast.AST, key: object) -> list[ast.expr]:
    """The items of a written container that `key` may select. The key `...` selects all."""
    match node:
        case ast.Dict(keys, values):
            return [each for own, each in zip(keys, values, strict=True) if key is ... or read_key(own) in (key, ...)]
        case ast.List(items) | ast.Tuple(items) | ast.Set(items):
            return [items[key]] if isinstance(key, int) and key < len(items) else items
        case ast.ListComp(item) | ast.GeneratorExp(item) | ast.DictComp(value=item):
            return [item]
    return []


def read_key(node: ast.AST | None) -> Any:
    return node.value if isinstance(node, ast.Constant) else ...


def _list_sources(code: Code) -> Iterator[Code]:
    match code.node:
        case ast.Name(name):
            yield from _look_up(name, code)
        case ast.Attribute(base, name):
            owners = list_objects(code.at(base))
            for made in resolve(code.at(base)):
                if isinstance(made.node, ast.Call):
                    # The instance that the call makes is gone, but its class has the methods.
                    for kind in filter(inspect.isclass, list_objects(made.at(made.node.func))):
                        if inspect.isfunction(method := inspect.getattr_static(kind, name, None)):
                            yield code.hold(MethodType(method, _MISSING))
            yield from (code.hold(value) for each in owners if (value := _read_attribute(each, name)) is not _MISSING)
        case ast.Call(ast.Attribute(base, "items" | "values" as view), []) if not enter_call(code):
            value = pick_item(code.at(base)).node
            yield code.at(ast.List([ast.Tuple([ast.Constant(None), value]) if view == "items" else value]))
        case ast.Call(ast.Name("zip" | "enumerate" as name), lists):
            values = [pick_item(code.at(each)).node for each in lists]
            yield code.at(ast.List([ast.Tuple(values if name == "zip" else [ast.Constant(None), *values])]))
        case ast.Subscript(base, index) if not isinstance(index, ast.Slice):
            key = read_key(index)
            if isinstance(base, ast.Name) and code.scope.outer and key is not ...:
                stores = [
                    each
                    for each in code.scope.order
                    if isinstance(each.node, ast.Subscript) and isinstance(each.node.ctx, ast.Store)
                ]
                same = [
                    each
                    for each in stores
                    if getattr(each.node.value, "id", None) == base.id and read_key(each.node.slice) == key
                ]
                yield from filter(None, map(find_assigned, same))
            for each in resolve(code.at(base)):
                yield from map(each.at, select_items(each.node, key))
                if type(live := read_key(each.node)) in (dict, list, tuple):
                    items = live if isinstance(live, dict) else dict(enumerate(live[:MOST_MEANINGS]))
                    keys = list(items)[:MOST_MEANINGS] if key is ... else [key]
                    yield from (code.hold(items[each]) for each in keys if each in items)
        case ast.IfExp(_, first, second):
            yield from map(code.at, (first, second))
        case ast.BoolOp(_, choices):
            yield from map(code.at, choices)
        case ast.Call():
            yield from (result for scope in enter_call(code) for result in list_results(scope))


def _look_up(name: str, use: Code) -> list[Code]:
    """A global has its live value, unless it was bound again after this use."""
    home, bindings = use.scope.find_home(name), use.scope.find_bindings(name, use)
    values = home.values if home.outer is None else use.scope.values
    is_repeated = any(isinstance(each.statement.node, ast.For) for each in bindings)
    if name in values and not is_repeated and (not bindings or bindings[0] in home.find_bindings(name)):
        return [use.hold(values[name])]
    if not bindings and hasattr(builtins, name):
        return [use.hold(getattr(builtins, name))]
    return [find_assigned(each) or each for each in bindings]


def _read_attribute(owner: Any, name: str) -> Any:
    """Runs no property and no `__getattr__`."""
    value = _MISSING if name == "__dict__" else inspect.getattr_static(owner, name, _MISSING)
    if isinstance(value, classmethod):
        return MethodType(value.__func__, owner if inspect.isclass(owner) else type(owner))
    if inspect.isfunction(value) and value is inspect.getattr_static(type(owner), name, None):
        return MethodType(value, owner)
    return value.__func__ if isinstance(value, staticmethod) else value
