"""Lists what a script changes in objects that exist already, also through its functions, decorators and imports."""

from __future__ import annotations

import ast
import dis
import inspect
import itertools
import os
import re
import sys
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from .meanings import enter_call, find_assigned, list_objects, name_callee, name_module, read_key, resolve
from .scopes import Change, Code, Scope, list_bases
from .sources import Definition

# Where `_is_setup` cannot decide, as for methods and the standard library, the name of a function has to tell.
_ALWAYS_CHANGES = re.compile(r"(\w+_)?seed(_\w+)?|register\w*|seterr|setlocale|load_dotenv")
_CHANGES_AS_STATEMENT = re.compile(
    r"(re)?set(?!diff|xor|_index|_axis)\w*|(use|enable|disable|install|patch|init|config|configure|setup)(_\w+)?"
    r"|add_\w+|putenv|unsetenv|tzset|field_size_limit|simplefilter|filterwarnings|rc"
)
_CHANGES_RECEIVER = re.compile(
    r"(append|extend|pop)(left|item)?|insert|remove|clear|sort|reverse|update|setdefault|add|discard|fill"
    r"|(partial_)?fit(_transform)?|read_(dict|string|file)|load_state_dict"
)
_ONLY_OUTPUT = re.compile(r"pyplot|show|print|echo|save|dump|write|assert|\.log_")


def list_changes(scope: Scope) -> list[Change]:
    if scope.changes is None:
        # This first value ends a cycle of imports.
        scope.changes = []
        found = {code: changes for code in scope.order if (changes := list(_inspect(code)))}
        scope.changes = [change for code, changes in found.items() if not _is_skipped(code) for change in changes]
    return scope.changes


def list_definition_changes(scope: Scope) -> list[Change]:
    """Only the changes that decorators and base classes make."""
    codes = [Code(node, scope, unit) for unit, _ in scope.roots for node in unit.list_statements()]
    return [change for code in codes if isinstance(code.node, Definition) for change in _inspect(code)]


def _inspect(code: Code) -> Iterator[Change]:
    node = code.node
    match node:
        case ast.Attribute(base, name, ast.Store() | ast.Del()):
            yield Change(code, code.at(base), name, (code,))
        case ast.Subscript(base, index, ast.Store() | ast.Del()):
            yield Change(code, code.at(base), read_key(index), (code,))
        case ast.Name(name, ast.Store()):
            if code.scope.find_home(name) is not code.scope or isinstance(code.parent.node, ast.AugAssign):
                yield Change(code, code, ..., (code,))
        case ast.Call(ast.Attribute(_, "run_line_magic"), [ast.Constant("env" | "set_env"), ast.Constant(str(text))]):
            # IPython turns `%env NAME=value` into this call.
            if found := re.match(r"(\w+)[= ]", text):
                yield Change(code, code.hold(os.environ), found[1], (code,))
        case ast.Call():
            yield from _inspect_call(code, code)
        case ast.alias() if imported := find_assigned(code):
            modules = [each for base in list_bases(imported) for each in list_objects(base) if inspect.ismodule(each)]
            names = [node.name] if isinstance(code.parent.node, ast.Import) else []
            for name in dict.fromkeys([*names, *(each.__name__ for each in modules)]):
                if module := code.scope.project.open_import(name):
                    yield from _follow(module, code)
    if isinstance(node, Definition):
        for decorator in node.decorator_list:
            if isinstance(decorator, ast.Call):
                yield from _inspect_call(code.at(decorator), code.at(decorator))
            yield from _inspect_call(code.at(ast.Call(decorator, [code.hold(None).node], [])), code.at(decorator))
    if isinstance(node, ast.ClassDef):
        for parent in (each for base in node.bases for each in list_objects(code.at(base)) if inspect.isclass(each)):
            maker: Any = type(parent)
            for hook in parent.__init_subclass__, maker.__new__, maker.__init__:
                yield from _inspect_call(code.at(ast.Call(code.hold(hook).node, [code.hold(parent).node], [])), code)


def _inspect_call(call: Code, place: Code) -> Iterator[Change]:
    if scopes := enter_call(call):
        yield from (change for scope in scopes for change in _follow(scope, place))
        return
    function, args = call.at(call.node.func), call.node.args
    name = name_callee(function)
    receiver = function.at(function.node.value) if isinstance(function.node, ast.Attribute) else function
    is_method = receiver is not function and not any(map(inspect.ismodule, list_objects(receiver)))
    if name in ("setattr", "delattr", "setitem", "shuffle") and args:
        yield Change(call, call.at(args[0]), read_key(args[1]) if args[1:] else ..., (place,))
    elif (
        _ALWAYS_CHANGES.fullmatch(name)
        or (isinstance(call.parent.node, ast.Expr) and (_CHANGES_AS_STATEMENT.fullmatch(name) or _is_setup(call, name)))
        or (is_method and (_CHANGES_RECEIVER.fullmatch(name) or any(k.arg == "inplace" for k in call.node.keywords)))
    ):
        has_key = args and name in ("setdefault", "putenv", "unsetenv")
        yield Change(call, receiver, read_key(args[0]) if has_key else ..., (place,))


def _is_setup(call: Code, name: str) -> bool:
    """A function of an installed library that gets none of the script's data, and returns nothing, sets it up."""
    names = [each for each in ast.walk(call.node) if isinstance(each, ast.Name)]
    given = [read_key(meaning.node) for each in names for meaning in resolve(call.at(each))]
    if not all(
        isinstance(each, str | int | float | None) or callable(each) or inspect.ismodule(each) for each in given
    ):
        return False
    for function in filter(inspect.isroutine, list_objects(call.at(call.node.func))):
        module, code = name_module(function), getattr(inspect.unwrap(function), "__code__", None)
        is_installed = module.partition(".")[0] not in sys.stdlib_module_names and not call.scope.project.open_import(
            module
        )
        is_shared = inspect.isfunction(function) or inspect.isclass(getattr(function, "__self__", None))
        if code and is_installed and is_shared and not _ONLY_OUTPUT.search(f"{module}.{name}"):
            steps = itertools.pairwise(dis.get_instructions(code))
            results = [
                last if each.opname == "RETURN_VALUE" else each for last, each in steps if "RETURN" in each.opname
            ]
            return all(each.argrepr == "None" for each in results)
    return False


def _follow(scope: Scope, place: Code) -> Iterator[Change]:
    # Many imports and calls may lead to the same change, and one path to it is enough.
    changes = {(change.code, change.key): change for change in reversed(list_changes(scope))}
    lasting = (change for change in reversed(changes.values()) if change.path[1:] or not _is_to_local(change))
    return (replace(change, path=(place, *change.path)) for change in lasting)


def _is_to_local(change: Change) -> bool:
    """Whether a function only fills a collection that it has created."""
    target = change.target
    return (
        target.scope.outer is not None
        and all(isinstance(each.node, ast.Dict | ast.List) and each.scope is target.scope for each in resolve(target))
        and change.code != target
    )


def _is_skipped(code: Code) -> bool:
    """Whether the code is in a branch that certainly did not run."""
    around = set(code.list_ancestors())
    for node in around:
        holds = _decide(code.at(node.test)) if isinstance(node, ast.If) else None
        if holds is not None and not around.isdisjoint(node.orelse if holds else node.body):
            return True
    return False


def _decide(test: Code) -> Any:
    """The value of a condition on constants such as `__name__` and `DEBUG`, or None if it is not known."""
    match test.node:
        case ast.Constant(value):
            return value if isinstance(value, str | int) else None
        case ast.Name(name) if (name.isupper() and test.scope.outer is None) or name == "__name__":
            meanings = resolve(test)
            return _decide(meanings[0]) if len(meanings) == 1 and meanings[0] != test else None
        case ast.UnaryOp(ast.Not(), operand) if (inner := _decide(test.at(operand))) is not None:
            return not inner
        case ast.Compare(left, [ast.Eq() | ast.NotEq() as sign], [right]):
            sides = _decide(test.at(left)), _decide(test.at(right))
            return None if None in sides else (sides[0] == sides[1]) == isinstance(sign, ast.Eq)
    return None


def is_to_variable(change: Change, name: str, home: Scope) -> bool:
    root = change.list_bases()[-1]
    if getattr(root.node, "id", None) == name and root.scope.find_home(name) is home:
        return True
    value = home.values.get(name)
    return isinstance(value, list | dict | set) and any(each is value for each in list_objects(root))
