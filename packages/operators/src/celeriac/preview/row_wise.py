"""Tells how the result of a query on a sample relates to the whole result. That of a row-wise query is part of it."""

from __future__ import annotations

from ..sql.engine import nodes, syntax_tree
from ..sql.expression import find_fault
from ..sql.quoted_text import protect_quoted_text

_CLAUSES = {"type", "cte_map", "select_list", "from_table", "where_clause", "aggregate_handling"}
_SEARCHED_SIDES = {"LEFT": ["right"], "ANTI": ["right"], "RIGHT": ["left"], "FULL": ["left", "right"]}


def list_computed_columns(query: str) -> set[str] | None:
    """The names that a row-wise query gives to new values. None for any other query."""
    select = syntax_tree(protect_quoted_text(query), "query")
    source = select.get("from_table", {})
    if select.keys() - _CLAUSES or select.get("cte_map") or source.get("type") != "BASE_TABLE":
        return None
    if select["aggregate_handling"] != "STANDARD_HANDLING" or {"sample", "column_name_alias"} & source.keys():
        return None
    for node in nodes(select):
        if node.get("class") == "STAR":
            if {"replace_list", "rename_list", "expr"} & node.keys():
                return None
        elif node.get("class") not in (None, "COLUMN_REF") and find_fault(node) is not None:
            return None
    return {item["alias"] for item in select["select_list"] if "alias" in item}


def list_lookup_tables(query: str) -> set[str]:
    """The tables in which an outer join, an anti join or a subquery looks for matches. A sample of them leaves gaps."""
    searched = []
    for node in nodes(syntax_tree(protect_quoted_text(query), "query")):
        searched += [node[side] for side in _SEARCHED_SIDES.get(node.get("join_type", ""), ())]
        if node.get("class") == "SUBQUERY":
            searched.append(node["subquery"])
    return {node["table_name"].lower() for part in searched for node in nodes(part) if node.get("type") == "BASE_TABLE"}
