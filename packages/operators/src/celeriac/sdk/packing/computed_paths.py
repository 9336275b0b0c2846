"""Works out the paths that code builds, such as `(Path(__file__).parent / "sql").glob("*.sql")`, as glob patterns."""

from __future__ import annotations

import ast
import functools
import posixpath
import re
from collections.abc import Iterator
from typing import NamedTuple

from .project_files import Place
from .references import LONGEST_PATH

_JOINS = {"Path", "PurePath", "PosixPath", "join", "str", "fspath", "abspath", "realpath", "normpath"}
_METHODS = {
    **dict.fromkeys(["resolve", "absolute", "as_posix", "joinpath", "glob"], "."),
    **{"rglob": "**", "iterdir": "*", "with_name": ".."},
}
_LISTS = re.compile(r"[ir]?glob|iterdir|listdir|scandir")
_READS = re.compile(r"open|walk|copytree|from_pretrained|(?:read|load|scan)\w*|\w+Loader")
_WRITES = re.compile(r"(?:to|write)_\w+|save\w*|dump|mkdir|makedirs|touch|unlink|remove|rmtree|connect")


class Pattern(NamedTuple):
    """An unknown part is `*`. `start` is the module's folder if the path comes from `__file__`."""

    text: str
    start: Place | None = None

    def join(self, *parts: str) -> Pattern:
        return Pattern(posixpath.normpath("/".join([self.text, *parts])), self.start)


class Use(NamedTuple):
    """`action` is `list`, `read`, `write` or `import`, or `name` if the code does something else with the path."""

    action: str
    pattern: Pattern
    line: int


_UNKNOWN = Pattern("*")


@functools.lru_cache(maxsize=1024)
def _parse(source: str) -> tuple[ast.Module, dict[str, list[ast.expr]], dict[str, str]]:
    """The tree, the values of each variable, and the original of each imported name."""
    tree = ast.parse(source)
    values, imported = dict[str, list[ast.expr]](), dict[str, str]()
    for node in ast.walk(tree):
        if isinstance(node, ast.Assign | ast.AnnAssign) and node.value:
            for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
                values.setdefault(_get_name(target), []).append(node.value)
        elif isinstance(node, ast.alias):
            imported[node.asname or node.name] = node.name
    values.pop("", None)
    return tree, values, imported


def _get_name(node: ast.AST) -> str:
    return str(getattr(node, "id", getattr(node, "attr", "")))


class ModulePaths:
    """`owners` is shared by the modules of an operator, which may import a path from each other."""

    def __init__(self, source: str, place: Place, owners: dict[str, ModulePaths]) -> None:
        self._tree, self._values, self._imported = _parse(source)
        self._place, self._owners = place, owners
        self._known: dict[ast.AST, Pattern] = {}
        owners |= {name: self for name in self._values if name.isupper() or name not in owners}

    def list_uses(self) -> Iterator[Use]:
        pending: list[tuple[ast.AST, str]] = [(self._tree, "name")]
        while pending:
            node, action = pending.pop()
            inner = self._classify(node) if isinstance(node, ast.Call) else "name"
            if isinstance(node, ast.expr):
                pattern = self._evaluate(node)
                if pattern != _UNKNOWN or action == "import":
                    is_plain = isinstance(node, ast.Constant) and action == "name"
                    if inner == "list" or not (is_plain or action == "keep"):
                        yield Use("list" if inner == "list" else action, pattern, node.lineno)
                    if pattern.start or not isinstance(node, ast.BinOp | ast.JoinedStr):
                        continue
            if isinstance(node, ast.Call):
                pending += [(each.value, "read" if each.arg == "cwd" else "name") for each in node.keywords]
                pending += [(each, inner) for each in node.args[: 1 if inner == "import" else None]]
                pending.append((getattr(node.func, "value", node.func), "name" if inner == "import" else inner))
            else:
                # A folder in a variable is sent only as far as the code goes on to use it.
                keeps = isinstance(node, ast.Assign | ast.AnnAssign | ast.Compare)
                pending += [(each, "keep" if keeps else "name") for each in ast.iter_child_nodes(node)]

    def look_up(self, name: str, line: int) -> Pattern:
        """The variable's value from its nearest assignment above the line."""
        if not (values := self._values.get(name)):
            return _UNKNOWN
        return self._evaluate(min(values, key=lambda each: (each.lineno >= line, abs(line - each.lineno))))

    def _classify(self, call: ast.Call) -> str:
        name = _get_name(call.func)
        if name in ("import_module", "__import__"):
            return "import"
        if name in ("insert", "append") and _get_name(getattr(call.func, "value", call)) == "path":
            return "keep"
        modes = [str(getattr(each, "value", "")) for each in [*call.args, *(each.value for each in call.keywords)]]
        if _WRITES.fullmatch(name) or (name == "open" and any(re.fullmatch(r"[wax][bt+]*", each) for each in modes)):
            return "write"
        return "list" if _LISTS.fullmatch(name) else "read" if _READS.fullmatch(name) else "name"

    def _evaluate(self, node: ast.AST) -> Pattern:
        if node not in self._known:
            self._known[node] = _UNKNOWN  # A variable may be defined through itself.
            try:
                found = self._evaluate_call(node) if isinstance(node, ast.Call) else self._evaluate_other(node)
            except RecursionError:
                found = _UNKNOWN
            if len(found.text) <= LONGEST_PATH and (found.start or found.text.strip("*/")):
                self._known[node] = found
        return self._known[node]

    def _evaluate_other(self, node: ast.AST) -> Pattern:
        match node:
            case ast.Constant(str(text)):
                return Pattern(text)
            case ast.Name("__file__"):
                return Pattern(self._place.location.name, self._place.parent)
            case ast.Attribute(value, "parent") if self._evaluate(value) != _UNKNOWN:
                return self._evaluate(value).join("..")
            case ast.Subscript(ast.Attribute(value, "parents"), ast.Constant(int(level))) if level < LONGEST_PATH:
                return self._evaluate(value).join(*[".."] * (level + 1))
            case ast.Name(name) | ast.Attribute(ast.Name(), name) if name in self._values:
                return self.look_up(name, node.lineno)
            case ast.Name(source) | ast.Attribute(ast.Name(source)) if source in self._imported:
                name = getattr(node, "attr", self._imported[source])
                return self._owners.get(name, self).look_up(name, 0)
            case ast.BinOp(left, ast.Div(), right):
                return self._evaluate(left).join(self._evaluate(right).text)
            case ast.BinOp(ast.Constant(str(text)), ast.Mod()):
                return Pattern(re.sub(r"%\d*[sd]", "*", text))
            case ast.BinOp(left, ast.Add(), right):
                return self._concatenate([left, right])
            case ast.JoinedStr([_, *_] as parts):
                return self._concatenate([p.value if isinstance(p, ast.FormattedValue) else p for p in parts])
        return _UNKNOWN

    def _concatenate(self, nodes: list[ast.expr]) -> Pattern:
        parts = [Pattern("/") if getattr(each, "value", "") == "/" else self._evaluate(each) for each in nodes]
        return Pattern("".join(each.text for each in parts), parts[0].start)

    def _evaluate_call(self, call: ast.Call) -> Pattern:
        name, args = _get_name(call.func), [*map(self._evaluate, call.args)]
        holder = getattr(call.func, "value", None)
        subject = _UNKNOWN if holder is None else self._evaluate(holder)
        if subject != _UNKNOWN and name in _METHODS:
            return subject.join(_METHODS[name], *(each.text for each in args))
        if name == "format":
            return Pattern(re.sub(r"\{[^{}]*\}", "*", subject.text), subject.start)
        if name in ("cwd", "getcwd"):
            return Pattern(".")
        if not args or isinstance(holder, ast.Constant):
            return _UNKNOWN
        if name == "with_suffix":
            return Pattern(posixpath.splitext(subject.text)[0] + args[0].text, subject.start)
        if name == "files":  # This is importlib.resources.
            is_own = _get_name(call.args[0]) in ("__package__", "__name__")
            return Pattern(".", self._place.parent) if is_own else Pattern(args[0].text.replace(".", "/"))
        if name in ("dirname", "listdir", "scandir") and args[0] != _UNKNOWN:
            return args[0].join(".." if name == "dirname" else "*")
        return args[0].join(*(each.text for each in args[1:])) if name in _JOINS else _UNKNOWN
