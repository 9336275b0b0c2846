"""Finds work on text that holds a reference. Until the run, such text can only be joined and passed on.

An f-string gives a plain `str`, so no subclass of `str` could intercept that work.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

from ..capture.changes import is_to_variable, list_changes
from ..capture.meanings import enter_call, is_from_sdk, list_objects, name_callee, read_key, resolve, select_items
from ..capture.scopes import Code, list_bases
from ..expressions import Expression, Item

_INTACT = re.compile(r"\$\{\{\s*(?:(?:parameters|run|operators)\.[^{}]+|item\b[^{}]*)\}\}")
_DAMAGED = re.compile(
    r"(?:\$\{\{[ _+-]|%7B%7B(?:\+|%20))(?:parameters|run|operators|item)(?![a-z])|\$\{\{? ?[a-z]*$", re.I
)
# These functions return their arguments as text, or as a part of one.
_JOINS = {"str", "repr", "format", "format_map", "join", "joinpath", "dumps", "dedent", "indent", "cleandoc"}
_JOINS |= {"Path", "PurePath", "PurePosixPath", "fspath", "as_posix", "substitute", "safe_substitute"}
_STORES = {"append", "extend", "insert", "add", "update", "setdefault", "dict", "partial", "isinstance", "print"}
_STORES |= {"SimpleNamespace", "for_each", "options"}
_TRIMS = {"strip", "lstrip", "rstrip"}
# These functions also look at the text inside a collection.
_READ_ITEMS = {"urlencode", "quote", "quote_plus", "sorted", "min", "max"}
_PATH_PARTS = {"name", "stem", "suffix", "suffixes", "parts"}
# Stands for a reference in the outline of a text.
_HOLE = "\0"


def find_damaged(value: object) -> str | None:
    """A text in an operator's details that holds only the remains of a reference."""
    if isinstance(value, dict | list):
        return next(filter(None, map(find_damaged, value.values() if isinstance(value, dict) else value)), None)
    return value if isinstance(value, str) and _DAMAGED.search(_INTACT.sub("", value)) else None


class Placeholders:
    def __init__(self) -> None:
        self._outlines: dict[Code, str] = {}

    def is_worked_on(self, code: Code) -> bool:
        """Whether the code gives another result for a placeholder than for the value behind it."""

        def holds(*nodes: ast.AST) -> bool:
            return any(_HOLE in self._outline(code.at(each)) for each in nodes)

        node, parent = code.node, code.parent.node
        if parent is None:
            return False
        if node in (getattr(parent, "iter", None), getattr(parent, "subject", None)) and holds(node):
            return True
        is_tested = node is getattr(parent, "test", None) or (
            isinstance(parent, ast.BoolOp) and node in parent.values[:-1]
        )
        if is_tested and self._outline(code) == _HOLE:
            return True
        match node:
            case ast.Subscript(base, index, ast.Load()):
                return holds(base, index)
            case ast.Attribute(base, name):
                return name in _PATH_PARTS and holds(base)
            case ast.Compare(left, [sign, *_], others) if not isinstance(sign, ast.Is | ast.IsNot):
                return holds(left, *others) and not any(_is_reference(code.at(each)) for each in [left, *others])
            case ast.FormattedValue(value, conversion, spec) if spec:
                return holds(value) or (conversion != -1 and _is_reference(code.at(value)))
            case ast.BinOp(left, ast.Mod()):
                return holds(node) and re.search(r"%[-.\d]+s", self._outline(code.at(left))) is not None
            case ast.Call(function, args, keywords) if not enter_call(code):
                name, given = name_callee(code.at(function)), [*args, *(each.value for each in keywords)]
                if isinstance(function, ast.Attribute) and holds(function.value):
                    return not self._spares_references(code, name)
                if is_sdk_call(code):
                    return False
                if name in _READ_ITEMS or (name == "map" and args and name_callee(code.at(args[0])) not in _JOINS):
                    return any(_HOLE in self._embed(code.at(each)) for each in given)
                if name == "format":
                    if not isinstance(function, ast.Attribute):
                        return len(args) > 1 and holds(args[0])
                    # A reference refuses padding itself, unless it has become text.
                    padding = r"![sr]:|:[<>^]" if holds(*given) else r"![sr]:"
                    return holds(node) and bool(re.search(padding, self._outline(code.at(function.value))))
                if name in ("replace", "get", "sub"):
                    # The second argument is only put in.
                    return holds(*args[:1], *args[2:])
                kinds = [each for each in list_objects(code.at(function)) if isinstance(each, type)]
                is_record = any(code.scope.project.open_import(each.__module__) for each in kinds)
                return bool(name) and name not in _JOINS | _STORES and not is_record and holds(*given)
        return False

    def _spares_references(self, call: Code, method: str) -> bool:
        """Trimming a query, or filling in a marker of its own text, is not meant for the values in it."""
        text, args = self._outline(call.at(call.node.func.value)), call.node.args
        first = self._outline(call.at(args[0])) if args else None
        if method in _TRIMS:
            trimmed = getattr(text, method)(first)
            ends = trimmed[:1] * (method != "rstrip") + trimmed[-1:] * (method != "lstrip")
            return _HOLE not in ends or (not args and text != _HOLE)
        if method in ("replace", "removeprefix", "removesuffix") and first:
            return first in text and (len(first) > 1 or first == "\n")
        if method in ("with_suffix", "with_name"):
            return not text.endswith(_HOLE)
        if method in ("split", "splitlines") and not args:
            # `" ".join(query.split())` only tidies the spaces.
            return text != _HOLE and getattr(getattr(call.parent.node, "func", None), "attr", "") == "join"
        # `format` would halve the braces of a reference.
        return method in _JOINS - {"format", "format_map"}

    def _outline(self, code: Code) -> str:
        """The known parts of a text, with a hole for each reference. It is empty for anything that is no text."""
        if code not in self._outlines:
            self._outlines[code] = ""
            texts = ("".join(self._list_pieces(each)) for each in resolve(code))
            self._outlines[code] = max(texts, key=lambda text: _HOLE in text)
        return self._outlines[code]

    def _list_pieces(self, code: Code) -> Iterator[str]:
        match code.node:
            case ast.Constant(str(text)):
                yield _INTACT.sub(_HOLE, text.replace(_HOLE, "").replace("$${{", ""))
            case ast.JoinedStr(parts):
                yield from (self._embed(code.at(p.value if isinstance(p, ast.FormattedValue) else p)) for p in parts)
            case ast.BinOp(left, sign, right):
                yield self._outline(code.at(left))
                yield (self._embed if isinstance(sign, ast.Mod) else self._outline)(code.at(right))
            case ast.Call(function, args, keywords) if not enter_call(code):
                name = name_callee(code.at(function))
                if name == "strftime" and isinstance(function, ast.Attribute):
                    yield self._embed(code.at(function.value))
                elif name in {"replace", *_JOINS, *_TRIMS} and not is_sdk_call(code):
                    receiver = [function.value] if isinstance(function, ast.Attribute) else []
                    yield from (self._embed(code.at(each)) for each in [*receiver, *args, *(k.value for k in keywords)])

    def _embed(self, code: Code, around: tuple[Code, ...] = ()) -> str:
        """The outline of any value once it is made text."""
        if _is_reference(code):
            return _HOLE
        items = [each.at(item) for each in resolve(code) for item in select_items(each.node, ...)]
        if isinstance(code.node, ast.Name) and (home := code.scope.find_home(code.node.id)).outer:
            added = [each.code for each in list_changes(home) if is_to_variable(each, code.node.id, home)]
            items += [call.at(each) for call in added for each in getattr(call.node, "args", ())]
        return self._outline(code) + "".join(self._embed(each, (*around, code)) for each in items if each not in around)


def is_sdk_call(call: Code) -> bool:
    """Whether it calls an operator or another part of the SDK, or a method of what those return."""
    for base in list_bases(call)[1:]:
        if objects := list_objects(base):
            return any(map(is_from_sdk, objects))
        for each in resolve(base):
            decorators = [part for own in getattr(each.node, "decorator_list", ()) for part in list_bases(each.at(own))]
            if any(is_from_sdk(value) for part in decorators for value in list_objects(part)):
                return True
            if each not in (base, call) and is_sdk_call(each):
                return True
    return False


def _is_reference(code: Code) -> bool:
    for each in resolve(code):
        if isinstance(read_key(each.node), Expression | Item):
            return True
        if isinstance(each.node, ast.Attribute | ast.Subscript):
            base = each.at(each.node.value)
            # Any name of an operator's result is one of its values.
            calls = [made for made in resolve(base) if isinstance(made.node, ast.Call) and is_sdk_call(made)]
            owners = [type(value).__name__ for call in calls for value in list_objects(list_bases(call)[-1])]
            if _is_reference(base) or (calls and "Client" not in owners):
                return True
    return False
