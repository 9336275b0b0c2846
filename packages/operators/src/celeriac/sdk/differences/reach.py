"""Decides whether an operator would notice a change that its worker does not make."""

from __future__ import annotations

import ast
import dataclasses
import functools
import inspect
import itertools
import os
import random
import re
import sys
from pathlib import Path
from typing import Any

from ..capture.bundle import Bundle
from ..capture.changes import list_changes
from ..capture.meanings import find_assigned, is_from_sdk, list_objects, list_results, name_callee, name_module
from ..capture.scopes import Change, Code, Function, Scope, list_bases
from .origins import reads_environment

MOST_ITEMS = 1000
# These settings change what is shown or where modules are found, but no result.
_HARMLESS_LIBRARIES = {"builtins", "logging", "loguru", "structlog", "atexit", "celeriac", "IPython"}
_DISPLAY_SETTINGS = re.compile(
    r"display|printoptions|chained_assignment|max_(rows|col)|float_format|verbosity|'[Aa]gg'"
)
_HARMLESS_VARIABLES = re.compile(r"CELERIAC_|_THREADS|PARALLELISM|KMP_|LOG_?LEVEL|VERBOS|WARNINGS|MPLBACKEND")
_DISPLAY_READERS = {"get_option", "options", "to_string", "to_html", "get_printoptions", "array2string"}
_ANY_ATTRIBUTE = {"getattr", "vars", "__dict__", "asdict"}


class Reach:
    """Everything that an operator's code leads to, through all of the user's modules."""

    def __init__(self, bundle: Bundle, entry: Scope) -> None:
        self._bundle, self._entry, self._project = bundle, entry, entry.project
        # By id, the objects that the worker builds again from their source, without later changes.
        self._rebuilt: dict[int, object] = {}
        self._copied: dict[int, object] = {}
        self._visited: set[ast.AST] = set()
        self._followed: set[tuple[Scope, str, bool]] = set()
        self._words: set[str] = set()
        self._libraries: set[str] = set()
        self._reads_environment = False
        self.functions: list[Scope] = []
        # A large package is too deep for recursion.
        self._pending: list[tuple[Any, bool]] = [(bundle.target, False)]
        while self._pending:
            self._add(*self._pending.pop())
        if self._words & {"DataFrame", "assign", "sample", "groupby", "loc"}:
            self._libraries |= {"pandas", "numpy"}

    def misses(self, change: Change) -> bool:
        return self._notices(change) and not self._repeats(change)

    def misses_global(self, change: Change) -> bool:
        """As `misses`, for a change that another operator makes to the user's own globals. Copies lack it too."""
        code, root = change.code, change.list_bases()[-1]
        if isinstance(code.node, ast.Name):
            is_read = (code.scope.find_home(code.node.id), code.node.id, False) in self._followed
        else:
            is_copied = any(id(each) in self._copied for each in list_objects(root))
            is_read = is_copied or (not self._find_library(root) and self._notices(change))
        return is_read and not self._repeats(change)

    def is_sent_whole(self, module: Scope) -> bool:
        file, bundle = str(Path(module.values.get("__file__") or "").absolute()), self._bundle
        paths = [path for path, origin in bundle.origins.items() if os.path.normpath(origin) == os.path.normpath(file)]
        return any(path != bundle.entry or not bundle.places for path in paths)

    def _repeats(self, change: Change) -> bool:
        """Whether the worker makes the change too: by an import, by a decorator, or in the operator itself."""
        for code in change.path:
            is_guarded = any("__name__" in ast.dump(at.test) for at in code.list_ancestors() if isinstance(at, ast.If))
            if code.scope.outer is None and self.is_sent_whole(code.scope) and not is_guarded:
                return True
            if code.scope.module is self._entry and getattr(code.statement.node, "name", "") in self._bundle.names:
                return True
        name = self._bundle.function
        own = [
            each for each in self.functions if any(getattr(at, "name", "") == name for at in each.root.list_ancestors())
        ]
        return any(_identify(each) == _identify(change) for scope in own for each in list_changes(scope))

    def _notices(self, change: Change) -> bool:
        code, bases = change.code, change.list_bases()
        if isinstance(code.node, ast.Name) and code.scope.outer:
            home = code.scope.find_home(code.node.id)
            if home is not code.scope and code.node.id in self._words:
                return id(home.module.values) in self._rebuilt
        verb = name_callee(code.at(code.node.func)) if isinstance(code.node, ast.Call) else ""
        # `Ridge().fit(…)` changes a new object, and not the class that made it.
        makers = [each.node.func for each in bases if isinstance(each.node, ast.Call)]
        owners = next(filter(None, (list_objects(each) for each in bases if each.node not in makers)), [])
        if verb in ("load_dotenv", "putenv", "unsetenv") or any(each is os.environ for each in owners):
            if change.key == "TZ":
                return not self._libraries.isdisjoint({"time", "datetime", "pandas"})
            if self._reads_environment and (change.key is ... or change.key in self._words):
                return True
            # Any installed library or other program may read a variable. A `.env` file is often only for the client.
            own = {Path(path).parts[0].removesuffix(".py") for path in self._bundle.files} | {"__main__"}
            own.add(name_module(self._bundle.target).partition(".")[0])
            readers = self._libraries - own - _HARMLESS_LIBRARIES - (sys.stdlib_module_names - {"subprocess"})
            return bool(readers) and verb != "load_dotenv" and not _HARMLESS_VARIABLES.search(ast.unparse(code.node))
        if library := self._find_library(bases[-1]):
            return self._notices_setting(library, verb, ast.unparse(code.node))
        if any(inspect.isclass(kind) for each in makers for kind in list_objects(change.target.at(each))):
            return False
        for owner in (each for each in owners if not inspect.ismodule(each) or self._is_own(each)):
            if id(owner) in self._copied and dataclasses.is_dataclass(owner) and change.key in self._words:
                # A copy has only the declared fields.
                return change.key in getattr(owner, "__dict__", {}).keys() - owner.__dataclass_fields__.keys()
            if id(vars(owner) if inspect.ismodule(owner) else owner) in self._rebuilt:
                is_attribute = (isinstance(code.node, ast.Attribute) or verb == "setattr") and change.key is not ...
                is_read_by_name = is_attribute and self._project.open_import(name_module(owner))
                if not is_read_by_name or change.key.startswith("__") or self._words & {change.key, *_ANY_ATTRIBUTE}:
                    return True
        return False

    def _notices_setting(self, library: str, verb: str, text: str) -> bool:
        if library in ("warnings", "_py_warnings"):
            return "'error'" in text
        if library in _HARMLESS_LIBRARIES or (_DISPLAY_SETTINGS.search(text) and not self._words & _DISPLAY_READERS):
            return False
        if library == "sys":
            return verb in ("setrecursionlimit", "set_int_max_str_digits")
        if verb.endswith("_accessor"):
            return not self._words.isdisjoint(re.findall(r"'(\w+)'", text))
        if verb == "seed" and library in ("numpy", "random"):
            owners = {
                type(getattr(each, "__self__", None)) for each in self._rebuilt.values() if inspect.isroutine(each)
            }
            if library == "random":
                return random.Random in owners
            # pandas, SciPy and scikit-learn draw from numpy's generator unless they get their own.
            may_draw = self._words & {"sample", "rvs"} or any(map(_takes_random_state, self._rebuilt.values()))
            is_direct = any(each.__name__ == "RandomState" for each in owners)
            return is_direct or (bool(may_draw) and "random_state" not in self._words)
        return library in self._libraries

    def _find_library(self, root: Code) -> str | None:
        """The library whose own state a name stands for. An object that the script created is no such state."""
        if not isinstance(root.node, ast.Name):
            return None
        sources = [root]
        for binding in root.scope.find_bindings(root.node.id, root):
            if (value := find_assigned(binding)) and isinstance(value.node, ast.Attribute | ast.Call):
                sources.append(value)
        for source in sources:
            bases = list_bases(source)
            around = itertools.takewhile(lambda at: isinstance(at, ast.expr), root.list_ancestors())
            calls = [each.node for each in bases if isinstance(each.node, ast.Call)]
            calls += [at.value for at in around if isinstance(at, ast.Attribute) and isinstance(at.value, ast.Call)]
            if all(not call.args and name_callee(source.at(call.func)).startswith("get") for call in calls):
                for each in list_objects(bases[-1]):
                    is_named = inspect.ismodule(each) or inspect.isclass(each) or inspect.isroutine(each)
                    if is_named and not self._is_own(each):
                        return name_module(each).partition(".")[0]
        return None

    def _is_own(self, value: Any) -> bool:
        """A package without `__init__.py` has no source, so the bundle has to tell."""
        module = name_module(value)
        return bool(self._project.open_import(module)) or any(
            path.startswith(f"{module}/") for path in self._bundle.origins
        )

    def _add(self, value: Any, is_copy: bool) -> None:
        if value is None or isinstance(value, str | bytes | int | float):
            self._words.update([value] if isinstance(value, str) else [])
            return
        is_copy &= not (inspect.isclass(value) or inspect.isroutine(value) or inspect.ismodule(value))
        known = self._copied if is_copy else self._rebuilt
        if id(value) in known or name_module(value) == "logging":
            return
        known[id(value)] = value
        self._libraries.add(name_module(value).partition(".")[0])
        if inspect.ismodule(value):
            self._rebuilt[id(vars(value))] = None
        elif inspect.isfunction(value) and (scope := self._project.open_definition(value)):
            self.functions.append(scope)
            self._add_code(scope.root)
        elif inspect.isclass(value) and (module := self._project.open_import(value.__module__)):
            for binding in module.find_bindings(value.__name__):
                for each in getattr(binding.node, "body", ()):
                    if not isinstance(each, Function):
                        self._add_code(binding.at(each))
        self._pending += [(part, is_copy) for part in self._list_parts(value)]

    def _list_parts(self, value: Any) -> list[Any]:
        if isinstance(value, dict | list | tuple | set | frozenset):
            return list(itertools.islice(value.values() if isinstance(value, dict) else value, MOST_ITEMS))
        if isinstance(value, property | classmethod | staticmethod | functools.partial) or inspect.ismethod(value):
            return [getattr(value, name, None) for name in ("fget", "func", "__func__", "__self__")]
        if inspect.ismodule(value) or not self._is_own(value):
            is_dag = is_from_sdk(value) and type(value).__name__ == "Dag"
            return [] if is_dag else [inspect.getattr_static(value, "__wrapped__", None)]
        return [
            *getattr(value, "__dict__", {}).values(),
            *(value.__bases__ if inspect.isclass(value) else [type(value)]),
        ]

    def _add_code(self, root: Code) -> None:
        if root.node in self._visited:
            return
        self._visited.add(root.node)
        for code in map(root.at, _list_mentions(root.node)):
            match code.node:
                case ast.Constant(str(word)) | ast.keyword(str(word)):
                    self._words.add(word)
                case ast.Import([ast.alias(name), *_]) | ast.ImportFrom(str(name), level=0):
                    self._libraries.add(name.partition(".")[0])
                case ast.Name(name, ast.Load()):
                    self._add_name(name, code.scope.find_home(name), code)
                case ast.Attribute(base, name):
                    self._words.add(name)
                    for module in filter(inspect.ismodule, list_objects(code.at(base))):
                        self._add(module, is_copy=False)
                        self._add_name(name, self._project.open_module(vars(module)), code)

    def _add_name(self, name: str, home: Scope | None, use: Code) -> None:
        self._words.add(name)
        self._reads_environment |= reads_environment(use)
        is_whole = home is not None and (home.module is not self._entry or self.is_sent_whole(self._entry))
        is_local = home is not None and home is use.scope and home.outer is not None
        is_copy = home is not None and not is_whole and (is_local or name in self._bundle.constants)
        self._pending += [(value, is_copy) for value in list_objects(use)]
        if home is None or (home, name, is_local) in self._followed:
            return
        self._followed.add((home, name, is_local))
        if is_whole:
            self._rebuilt[id(home.module.values)] = None
        for binding in home.find_bindings(name) or home.bindings.get("*", []):
            is_import = isinstance(binding.node, ast.alias) and (is_local or not is_copy)
            # The value of a local variable is a part of the function that is being read.
            is_needed = is_import or (is_whole and not (is_local and isinstance(binding.node, ast.Name)))
            if is_needed and binding.node not in self._visited and (source := find_assigned(binding)):
                self._visited.add(binding.node)
                self._add_code(source)


@functools.lru_cache(maxsize=20_000)
def _list_mentions(root: ast.AST) -> list[ast.AST]:
    """The nodes that name something, with each variable once. Many operators lead to the same code."""
    found: dict[object, ast.AST] = {}
    for node in ast.walk(root):
        match node:
            case ast.Name(name, ast.Load()):
                found.setdefault(name, node)
            case ast.Constant(str()) | ast.keyword() | ast.Attribute() | ast.Import() | ast.ImportFrom():
                found[node] = node
    return list(found.values())


def _identify(change: Change) -> str:
    """The same text means the same effect. Any seed replaces another, and a function with a result fills a cache."""
    node, scope = change.code.node, change.code.scope
    if isinstance(node, ast.Call) and "seed" in name_callee(change.code.at(node.func)):
        return ast.unparse(node.func)
    call = ast.unparse(scope.call.node) if scope.call and scope.arguments and not list_results(scope) else ""
    return call + ast.unparse(change.code.statement.node)


def _takes_random_state(value: Any) -> bool:
    function = value.__init__ if inspect.isclass(value) else value
    code = getattr(inspect.unwrap(function), "__code__", None) if inspect.isfunction(function) else None
    return code is not None and "random_state" in code.co_varnames
