"""Compiles the code that a worker would get under the names of the user's files, so that their breakpoints hit."""

from __future__ import annotations

import ast
import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib.machinery import SOURCE_SUFFIXES, FileFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, FunctionType
from unittest.mock import NonCallableMock

from ...steps.modules import original_files
from ..capture.bundle import Bundle


def parse_modules(bundle: Bundle) -> dict[str, ast.Module]:
    """Each module of the bundle by its path, with the line numbers that it has in the user's file."""
    texts = {path: bundle.files[path] for path in {bundle.entry, *bundle.origins}}
    trees = {
        path: ast.parse(text.removeprefix("\ufeff"), path) for path, text in texts.items() if isinstance(text, str)
    }
    for statement in trees[bundle.entry].body if bundle.places else ():
        if place := bundle.places.get(statement.lineno):
            ast.increment_lineno(statement, place[1] - statement.lineno)
    return trees


def list_bypassed_mocks(bundle: Bundle) -> Iterator[str]:
    """The names that the code uses and the caller has replaced, in modules that the operator imports again."""
    trees = parse_modules(bundle)
    used = {getattr(node, "attr", getattr(node, "id", "")) for tree in trees.values() for node in ast.walk(tree)}

    def search(prefix: str, live: object, scope: ast.Module | ast.ClassDef) -> Iterator[str]:
        defined = {each.name: each for each in scope.body if isinstance(each, ast.FunctionDef | ast.ClassDef)}
        for name, value in getattr(live, "__dict__", {}).items():
            definition = defined.get(name)
            is_foreign = (
                isinstance(definition, ast.FunctionDef)
                and not definition.decorator_list
                and isinstance(value, FunctionType)
                and not hasattr(value, "__wrapped__")
                and os.path.realpath(value.__code__.co_filename) not in map(os.path.realpath, bundle.origins.values())
            )
            if name in used and (is_foreign or issubclass(type(value), NonCallableMock)):
                yield f"{prefix}.{name}"
            elif isinstance(definition, ast.ClassDef):
                yield from search(f"{prefix}.{name}", value, definition)

    for path in trees.keys() - {bundle.entry}:
        module = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
        yield from search(module, sys.modules.get(module), trees[path])


@contextmanager
def compile_as_originals(bundles: Sequence[Bundle], scratch: Path) -> Iterator[None]:
    """Applies to imports from below `scratch`, where the worker's code unpacks bundles."""

    class Loader(SourceFileLoader):
        def get_code(self, fullname: str) -> CodeType | None:
            file = Path(self.path)
            text = file.read_bytes().decode(errors="replace")
            for bundle in bundles:
                for path, origin in bundle.origins.items():
                    if file.as_posix().endswith(f"/{path}") and bundle.files[path] == text:
                        return compile(parse_modules(bundle)[path], origin, "exec", dont_inherit=True)
            return super().get_code(fullname)

    def open_folder(folder: str) -> FileFinder:
        if not Path(folder).is_relative_to(scratch):
            raise ImportError(folder)
        return FileFinder(folder, (Loader, SOURCE_SUFFIXES))

    token = original_files.set(frozenset(origin for bundle in bundles for origin in bundle.origins.values()))
    hooks, finders = sys.path_hooks, sys.meta_path
    sys.path_hooks = [open_folder, *hooks]
    # pytest would load the bundle's copy of a test file itself, under the name of that copy.
    sys.meta_path = [each for each in finders if not type(each).__module__.startswith("_pytest.")]
    try:
        yield
    finally:
        sys.path_hooks = hooks
        sys.meta_path = [*finders, *(each for each in sys.meta_path if each not in finders)]
        original_files.reset(token)


@contextmanager
def hide_originals(bundle: Bundle | None) -> Iterator[None]:
    """Hides the caller's copies of packages without `__init__.py`. The worker's code hides the other modules."""
    paths = bundle.origins if bundle else {}
    tops = {top for path in paths if (top := path.partition("/")[0]) != path and f"{top}/__init__.py" not in paths}
    hidden = {name: sys.modules.pop(name) for name in list(sys.modules) if name.partition(".")[0] in tops}
    try:
        yield
    finally:
        sys.modules.update(hidden)
