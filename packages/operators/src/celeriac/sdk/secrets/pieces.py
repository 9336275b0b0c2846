"""Lists everything that is stored with a DAG, each piece with the user's statement that it comes from."""

from __future__ import annotations

import base64
import inspect
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ..capture.bundle import Bundle
from ..capture.sources import Spot, find_spot, list_functions, name_file
from ..errors import Json
from ..graph import Node


@dataclass(frozen=True, repr=False)
class Piece:
    """A constant, a value of the document, or a file. `name` is the name of the constant or value."""

    text: str
    spot: Spot
    subject: str
    node: Node | None
    name: str = ""
    # For a constant or a file, the file name that decides how the text is read.
    path: str | None = None
    # For a file, the user's file and line for each of its lines. Line 0 stands for all others.
    places: Mapping[int, tuple[str, int]] | None = None


def list_pieces(content: Json, nodes: Mapping[str, Node], filename: str, line: int) -> Iterator[Piece]:
    """`filename` and `line` are those of the DAG's function. Constants come before the files that repeat them."""
    header = find_spot(filename, line)
    yield from _list_values({key: part for key, part in content.items() if key != "dag"}, "", header, None)
    bundles = set()
    for node in nodes.values():
        details = node.details
        if node.bundle is not None:
            spot = _find_header(node.bundle) or header
            if node.bundle.id not in bundles:
                bundles.add(node.bundle.id)
                yield from _list_code(node.bundle, spot, node)
            params = dict(details["params"])
            yield from _list_values(params.pop("schema", None), "", spot, node)
            details = details | {"params": params}
        yield from _list_values(details, "", find_spot(filename, node.line or line), node)


def _find_header(bundle: Bundle) -> Spot | None:
    """The decorator and parameters of the operator. Those of a class are its `__init__`'s."""
    functions = [] if bundle.target is None else list_functions(inspect.unwrap(bundle.target))
    code = next((each.__code__ for each in functions if each.__name__ in ("__init__", bundle.function)), None)
    return code and find_spot(code.co_filename, code.co_firstlineno)


def _list_code(bundle: Bundle, header: Spot, node: Node) -> Iterator[Piece]:
    for name, text, spot in bundle.values:
        yield Piece(text, spot, f"{bundle.function} uses {name}, which", node, name, "constant.py")
    for path, content in bundle.files.items():
        text = content if isinstance(content, str) else base64.b64decode(content["base64"]).decode("latin-1")
        places = {0: (name_file(bundle.origins.get(path, path)), 0), **(bundle.places if path == bundle.entry else {})}
        is_code = path == bundle.entry or path in bundle.origins
        # A data file may have no comments, so the operator's decorator dismisses its alarms.
        spot = Spot(header.label, header.line, "") if is_code else header
        yield Piece(text, spot, f"this line travels with {bundle.function}, and", node, "", path, places)


def _list_values(value: Any, name: str, spot: Spot, node: Node | None) -> Iterator[Piece]:
    """Names each text as `hideStoredSecrets` of packages/core does."""
    if isinstance(value, str):
        owner = node.id if node else "the DAG"
        subject = f"{name} of {owner}" if name.isidentifier() else f"a value of {owner}"
        yield Piece(
            value, spot, subject, node, "" if value.startswith("--") else name, "code.py" if name == "code" else None
        )
    elif isinstance(value, dict):
        for key, item in value.items():
            yield from _list_values(key, "", spot, node)
            yield from _list_values(item, name if key in ("default", "value", "enum") else str(key), spot, node)
    elif isinstance(value, list):
        for previous, item in zip([None, *value], value, strict=False):
            is_option = isinstance(previous, str) and re.fullmatch(r"--?[\w-]+", previous)
            yield from _list_values(item, str(previous) if is_option else name, spot, node)
