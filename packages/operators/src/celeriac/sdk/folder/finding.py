"""Decides which Python files create DAGs when they are imported. It runs none of them."""

from __future__ import annotations

import ast
import re
import warnings
from collections.abc import Iterator, Sequence
from pathlib import Path

_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
_MAIN_GUARDS = ("__name__ == '__main__'", "'__main__' == __name__")
# A function that creates DAGs: the last part of its module's name, and its own name.
Maker = tuple[str, str]


class Source:
    def __init__(self, path: Path) -> None:
        self.path, content = path, path.read_bytes()
        self._module = path.parent.name if path.stem == "__init__" else path.stem
        # Without its NULs, a file in UTF-16 is still recognised, and then reported.
        self._text = content.replace(b"\0", b"").decode("utf-8-sig", errors="replace")
        marker = re.search(r"^#\s*celeriac:\s*(dags|ignore)\s*$", self._text, re.M)
        self._marker = marker[1] if marker else None
        try:
            with warnings.catch_warnings(action="ignore"):
                self._tree, self._is_broken = ast.parse(content), False
        except (SyntaxError, ValueError, RecursionError):
            self._tree, self._is_broken = ast.parse(""), True
        self._imports = [node for node in ast.walk(self._tree) if isinstance(node, ast.Import | ast.ImportFrom)]

    def list_libraries(self) -> set[str]:
        names = [each.name for node in self._tree.body if isinstance(node, ast.Import) for each in node.names]
        names += [node.module or "" for node in self._tree.body if isinstance(node, ast.ImportFrom)]
        return {name.partition(".")[0] for name in names}

    def list_makers(self, known: set[Maker]) -> set[Maker]:
        """Those that it imports, and its factories and wrappers around them."""
        spellings = self._spell(known)
        names = {each for each in spellings if "." not in each}
        for node in self._tree.body if spellings else ():
            if isinstance(node, _DEFINITIONS) and any(_mentions(each, spellings) for each in node.body):
                names.add(node.name)
            elif isinstance(node, ast.Assign) and _is_wrapper(node.value, spellings):
                names |= {each.id for each in node.targets if isinstance(each, ast.Name)}
        return {(self._module, name) for name in names}

    def list_results(self, known: set[Maker]) -> set[Maker]:
        """The names that it imports or assigns from these. Each may be a maker or a finished DAG."""
        spellings = self._spell(known)
        names = {each for each in spellings if "." not in each}
        for node in self._tree.body if spellings else ():
            if isinstance(node, ast.Assign) and _mentions(node.value, spellings):
                names |= {each.id for each in node.targets if isinstance(each, ast.Name)}
        return {(self._module, name) for name in names}

    def list_decorators(self, results: set[Maker]) -> set[Maker]:
        """Those that it applies to a function, which shows that they are makers."""
        if not (spellings := self._spell(results)):
            return set()
        used = [each for node in ast.walk(self._tree) for each in getattr(node, "decorator_list", ())]
        # Outside another DAG, a finished one takes no arguments.
        called = set(_list_called(self._tree))
        calls = [node for node in ast.walk(self._tree) if isinstance(node, ast.Call) and node.func in called]
        used += [node.func for node in calls if node.args or node.keywords]
        spellings &= set(map(ast.unparse, used))
        return {each for each in results if spellings and spellings & self._spell({each})}

    def creates_dags(self, known: set[Maker]) -> bool:
        if self._marker is not None:
            return self._marker == "dags"
        if self._is_broken:
            words = set(re.findall(r"\w+", self._text))
            return any(words.issuperset(maker) for maker in known)
        spellings = self._spell(known)
        return bool(spellings) and any(_is_maker(each, spellings) for each in _list_called(self._tree))

    def is_test(self) -> bool:
        """The name alone does not tell, because `ab_test.py` may hold a DAG, with a helper `test_split`."""
        if self._marker == "dags" or not re.fullmatch("test_.*|.*_test|tests", self.path.stem):
            return False
        used = {node.id for node in ast.walk(self._tree) if isinstance(node, ast.Name)}
        return any(
            isinstance(node, _DEFINITIONS)
            and node.name.lower().startswith("test")
            and node.name not in used
            and not any(re.match(r"[\w.]*dag\b", ast.unparse(each)) for each in node.decorator_list)
            for node in self._tree.body
        )

    def _spell(self, known: set[Maker]) -> set[str]:
        """The expressions that stand for makers in this file."""
        spellings = {name for module, name in known if module == self._module}
        for node in self._imports:
            source = (node.module or self.path.parent.name) if isinstance(node, ast.ImportFrom) else ""
            source = "celeriac" if source.startswith("celeriac.") else source.rpartition(".")[2]
            for alias in node.names:
                for module, name in known:
                    if module == source and alias.name in (name, "*"):
                        spellings.add(alias.asname or name)
                    elif module == alias.name.rpartition(".")[2]:
                        spellings.add(f"{alias.asname or alias.name}.{name}")
        return spellings


def find_dag_sources(sources: Sequence[Source]) -> list[Source]:
    known = {("celeriac", "dag"), ("celeriac", "Dag")}
    results: set[Maker] = set()
    count = 0
    while count < (count := len(known) + len(results)):
        for source in sources:
            known |= source.list_makers(known)
            results |= source.list_results(known | results)
            known |= source.list_decorators(results - known)
    return [source for source in sources if source.creates_dags(known)]


def _is_wrapper(value: ast.expr, spellings: set[str]) -> bool:
    """`nightly = dag(schedule=…)` makes DAGs. `eu = make("eu")` is one, and a script that uses it must not run."""
    is_result = isinstance(value, ast.Call) and _is_maker(value.func, spellings)
    return _mentions(value, spellings) and (
        not is_result or bool(re.match(r"([\w.]+\.)?(dag\(\w+=|[A-Z]\w*\()", ast.unparse(value)))
    )


def _is_maker(node: ast.expr, spellings: set[str]) -> bool:
    """The methods of a factory class count too."""
    return ast.unparse(node) in spellings or (isinstance(node, ast.Attribute) and _is_maker(node.value, spellings))


def _mentions(tree: ast.AST, spellings: set[str]) -> bool:
    return any(isinstance(node, ast.Name | ast.Attribute) and ast.unparse(node) in spellings for node in ast.walk(tree))


def _list_called(tree: ast.AST) -> Iterator[ast.expr]:
    """The functions and decorators that an import of the module calls itself."""
    waiting = [tree]
    while waiting:
        node = waiting.pop()
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield from node.decorator_list
            waiting += node.decorator_list
        elif isinstance(node, ast.If) and ast.unparse(node.test) in _MAIN_GUARDS:
            waiting += node.orelse
        else:
            if isinstance(node, ast.Call):
                yield from node.args[:1] if ast.unparse(node.func) == "map" else [node.func]
            waiting += ast.iter_child_nodes(node)
