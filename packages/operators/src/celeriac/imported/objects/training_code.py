"""Finds the code that a step runs to train a model, and that the model itself does not run."""

from __future__ import annotations

import ast
import contextlib
import warnings
from collections.abc import Container, Iterator

from ...steps.modules import CODE_NAME
from ...steps.source import Source

_DEFINITIONS = (ast.FunctionDef, ast.ClassDef, ast.Lambda)
Located = tuple[str, ast.AST]  # A node and its file.


def walk_training(source: Source, *, is_script: bool) -> list[Located]:
    """The nodes of the step's function, and of the user's functions that it calls."""
    code, entry = _Code(source), source["file"] or CODE_NAME
    called = code.functions.get((entry, source["function"] or ("main" if is_script else "run")))
    start: list[Located] = [(entry, node) for node in (called.body if called else [])]
    if is_script and entry in code.modules:
        start += [(entry, node) for node in code.modules[entry].body if not isinstance(node, ast.FunctionDef)]
    return code.follow_calls(start, code.find_served(code.follow_calls(start, ())))


class _Code:
    def __init__(self, source: Source) -> None:
        self.modules: dict[str, ast.Module] = {}
        for file, text in {**source["files"], CODE_NAME: source["code"]}.items():
            if isinstance(text, str) and file.endswith((".py", source["file"] or CODE_NAME)):
                with contextlib.suppress(SyntaxError, ValueError), warnings.catch_warnings():
                    warnings.simplefilter("ignore")
                    self.modules[file] = ast.parse(text.removeprefix("\ufeff"))
        self._top: list[Located] = [(file, node) for file, module in self.modules.items() for node in module.body]
        self.functions = {(file, node.name): node for file, node in self._top if isinstance(node, ast.FunctionDef)}
        self._imports = {file: dict(_list_imports(module)) for file, module in self.modules.items()}

    def follow_calls(self, start: list[Located], skipped: Container[Located]) -> list[Located]:
        nodes, seen = list(start), set()
        for file, node in nodes:
            if not isinstance(node, _DEFINITIONS):
                nodes += [(file, each) for each in ast.iter_child_nodes(node)]
            for found in self._resolve(file, node.func) if isinstance(node, ast.Call) else ():
                if found not in seen and found not in skipped:
                    seen.add(found)
                    nodes += [(found[0], each) for each in found[1].body]
        return nodes

    def find_served(self, training: list[Located]) -> list[Located]:
        """The model may run any class, nested definition or function that is passed on, and whatever those use."""
        called = {node.func for _, node in training if isinstance(node, ast.Call)}
        served = [each for each in self._top if isinstance(each[1], ast.ClassDef)]
        served += [each for each in training if isinstance(each[1], _DEFINITIONS)]
        served += [found for file, node in training if node not in called for found in self._resolve(file, node)]
        for file, tree in served:
            served += {found for node in ast.walk(tree) for found in self._resolve(file, node) if found not in served}
        return served

    def _resolve(self, file: str, node: ast.AST) -> list[tuple[str, ast.FunctionDef]]:
        """A package may export the functions of its modules."""
        if not isinstance(node, (ast.Name, ast.Attribute)):
            return []
        first, *rest = ast.unparse(node).split(".")
        if not rest and (file, first) in self.functions:
            return [(file, self.functions[file, first])]
        *owner, name = [*self._imports[file].get(first, [""]), *rest]
        return [
            (other, self.functions[other, name])
            for other in self.modules
            if (other, name) in self.functions and owner and owner[-1] in other.removesuffix(".py").split("/")
        ]


def _list_imports(module: ast.Module) -> Iterator[tuple[str, list[str]]]:
    """Each imported name, with the parts of its full name."""
    for node in ast.walk(module):
        for alias in node.names if isinstance(node, (ast.Import, ast.ImportFrom)) else ():
            name = alias.name if alias.asname else alias.name.partition(".")[0]
            yield alias.asname or name, f"{getattr(node, 'module', None) or ''}.{name}".split(".")
