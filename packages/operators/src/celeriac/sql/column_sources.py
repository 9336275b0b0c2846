"""Compares how two queries compute a column."""

from __future__ import annotations

from typing import Any

from .engine import nodes, syntax_tree
from .quoted_text import protect_quoted_text


def list_differing_columns(first: str, second: str, names: list[str]) -> list[str]:
    """Filters, order and the other columns of the outermost SELECT may differ. Subqueries and joins may not."""
    trees = [syntax_tree(protect_quoted_text(query), "query") for query in (first, second)]
    return [name for name in names if _describe(trees[0], name) != _describe(trees[1], name)]


def _describe(tree: dict[str, Any], name: str) -> Any:
    if tree["type"] != "SELECT_NODE":
        return _strip_spelling(tree)
    expressions: dict[str, Any] = {}
    for item in tree["select_list"]:
        expressions |= {each["key"].lower(): each["value"] for each in item.get("replace_list", [])}
        if item.get("alias") or item["class"] == "COLUMN_REF":
            expressions[(item.get("alias") or item["column_names"][-1]).lower()] = item
    own = expressions.get(name.lower(), {"class": "COLUMN_REF", "type": "COLUMN_REF", "column_names": [name]})
    # An expression may use the alias of another.
    used = {node["column_names"][-1].lower() for node in nodes(own) if node.get("class") == "COLUMN_REF"}
    aliased = [item for item in tree["select_list"] if item.get("alias", "").lower() in used - {name.lower()}]
    return _strip_spelling([own, aliased, *map(tree.get, ("cte_map", "from_table", "group_expressions"))])


def _strip_spelling(part: Any) -> Any:
    if isinstance(part, list):
        return list(map(_strip_spelling, part))
    if not isinstance(part, dict):
        return part
    kept = {key: _strip_spelling(value) for key, value in part.items() if not key.startswith(("query_loc", "alias"))}
    if "column_names" in kept:
        kept["column_names"] = [name.lower() for name in kept["column_names"]]
    return kept
