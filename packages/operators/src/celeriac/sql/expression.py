"""The expression language: the part of SQL whose value depends on one row and nothing else."""

from __future__ import annotations

import re
import textwrap
from typing import NamedTuple

from ..errors import InvalidParams, did_you_mean, suggest_names
from .engine import Node, nodes, require_distinct_names, syntax_tree
from .quoted_text import protect_quoted_text

# Each gives the same value for the same row on any day, which is why a served model can repeat it.
FUNCTIONS = {
    "numbers": "abs sign round floor ceil trunc sqrt pow power exp ln log2 log10 sin cos tan asin acos atan atan2 "
    "radians pi least greatest",
    "text": "length lower upper trim ltrim rtrim left right substr substring replace concat concat_ws contains "
    "starts_with ends_with strpos split_part regexp_matches regexp_full_match regexp_extract regexp_replace",
    "dates": "year quarter month week day isodow dayofyear hour minute second epoch date_part date_diff date_trunc "
    "last_day make_date strftime strptime try_strptime",
    "conditions": "if coalesce ifnull nullif try",
}
_NAMED = frozenset(" ".join(FUNCTIONS.values()).split())
# The parser turns operators, LIKE and INTERVAL into calls of these.
_SPELLED = {
    *("+", "-", "*", "/", "%", "^", "**", "||", "~~", "!~~", "~~*", "!~~*"),
    *(f"to_{unit}s" for unit in ("year", "month", "week", "day", "hour", "minute", "second")),
}
_CLASSES = {
    "BETWEEN",
    "CASE",
    "CAST",
    "COLUMN_REF",
    "COMPARISON",
    "CONJUNCTION",
    "CONSTANT",
    "FUNCTION",
    "OPERATOR",
    "TYPE",
}
# These may have a value although an operand is missing.
_TOLERANT = {
    *("CASE_EXPR", "OPERATOR_COALESCE", "OPERATOR_IS_NULL", "OPERATOR_IS_NOT_NULL", "CONJUNCTION_AND"),
    *("CONJUNCTION_OR", "COMPARE_DISTINCT_FROM", "COMPARE_NOT_DISTINCT_FROM", "COMPARE_IN", "COMPARE_NOT_IN"),
    *("if", "ifnull", "nullif", "least", "greatest", "concat", "concat_ws"),
}
# People bring these from spreadsheets and other languages.
_ADVICE = {
    "list_value": 'write a column name as it is or in double quotes, not in brackets: price / "unit count"',
    "&": "instead of &, join texts with ||, and conditions with AND",
    "&&": "instead of &&, join conditions with AND",
    "|": "instead of |, join conditions with OR",
}
_BARE_SELECT = {"type", "cte_map", "select_list", "from_table", "aggregate_handling"}


class Expression(NamedTuple):
    text: str
    title: str  # What messages call it.
    columns: list[str]
    strict_columns: set[str]  # Where one of these is missing, so is the value.


def title_of(text: str) -> str:
    return f"expression `{textwrap.shorten(text, 100, placeholder='…')}`"


def parse(text: str) -> Expression:
    """Raises InvalidParams for text that is not of the language."""
    title = title_of(text)
    text = protect_quoted_text(text)
    select = _read_select(text, title)
    items = select.get("select_list", [])
    if (
        select.keys() - _BARE_SELECT
        or select["from_table"]["type"] != "EMPTY"
        or len(items) != 1
        or "alias" in items[0]
    ):
        raise InvalidParams(f'{title}: it must be one value; a column name with spaces is written "like this"')
    parts = [node for node in nodes(items[0]) if "class" in node]
    for node in parts:
        if fault := find_fault(node):
            name = node.get("function_name", "")
            facts = {"word": name, "suggestions": suggest_names([name], sorted(_NAMED))} if name else {}
            raise InvalidParams(f"{title}: {fault}", facts)
    read = [node for node in parts if node["class"] == "COLUMN_REF"]
    columns = list(dict.fromkeys(node["column_names"][0] for node in read))
    require_distinct_names(columns)
    tolerant = [node for node in parts if {node["type"], node.get("function_name", "").lower()} & _TOLERANT]
    guarded = {id(inner) for node in tolerant for inner in nodes(node)}
    return Expression(text, title, columns, {node["column_names"][0] for node in read if id(node) not in guarded})


def _read_select(text: str, title: str) -> Node:
    try:
        return syntax_tree(text, title, prefix="SELECT ")
    except InvalidParams as problem:
        if text.lstrip().startswith("="):
            raise InvalidParams(f"{title}: leave out the = at the start", problem.details) from problem
        if re.search(r"(?<![\w)])\[.+\]", re.sub(r"""'[^']*'|"[^"]*"|--.*""", "x", text)):
            raise InvalidParams(f"{title}: {_ADVICE['list_value']}", problem.details) from problem
        raise


def find_fault(node: Node) -> str | None:
    if node["class"] not in _CLASSES:
        return f"it works on one row and can have no {node['class'].lower()}; algo_local_sql runs whole queries"
    if node["class"] == "COLUMN_REF" and len(node["column_names"]) > 1:
        return f'a column name with dots is written in double quotes: "{".".join(node["column_names"])}"'
    if node["class"] == "FUNCTION":
        name = ".".join(node["qualified_name"]["path"]).lower().removeprefix("system.").removeprefix("main.")
        if name in _ADVICE:
            return _ADVICE[name]
        if name not in _NAMED | _SPELLED:
            return f'"{name}" is not among the functions and operators of expressions{did_you_mean(name, _NAMED)}'
    return None
