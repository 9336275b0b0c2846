"""Finds the parameter that an operator's failure is about, so that an editor can show the failure at its field.

The details of the error gain `param` and `places`. A place has a `path` below the operator's `params`. It may also have
`is_key`, a `message` of its own, and the wrong `word` with a `suggestion`. In SQL it has the `position` of that word,
and the number of times that the word occurs before it, as `occurrence`.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, NamedTuple, Union

from ..errors import OperatorError

Place = dict[str, Any]
Path = list[Union[str, int]]

MOST_PLACES = 10
SQL_PARAMS = ("query", "expression")
# These hold the name of a new column, or a value. A column that is missing is never meant there.
NOT_COLUMNS = ("name", "value", "op", "suffix", "prefix", "function", "result_col", "count_col", "source_col")


class Text(NamedTuple):
    """A text in the parameters: a value, or the key of a mapping."""

    path: Path
    text: str
    is_key: bool


def locate(error: OperatorError, manifest: dict[str, Any], params: dict[str, Any]) -> None:
    """Adds the places to the error's details. They replace those that an operator inside this one has found."""
    if not isinstance(error.details, dict):
        return
    specs = manifest["params"]["properties"]
    # Column parameters are searched first.
    names = sorted(params, key=lambda name: not specs.get(name, {}).get("x-columns"))
    texts = [text for name in names for text in _texts(params[name], [name])]
    places = (
        _in_named_params(error, manifest, params, texts)
        or _in_sql(error, texts)
        or _at_missing_columns(error, texts)
        or _at_quoted_column(error, [text for text in texts if specs.get(text.path[0], {}).get("x-columns")])
        or _at_leading_name(error, params)
    )
    kept = {name: value for name, value in error.details.items() if name not in ("param", "places")}
    error.details = kept | ({"param": places[0]["path"][0], "places": places[:MOST_PLACES]} if places else {})


def _texts(value: Any, path: Path) -> Iterator[Text]:
    if isinstance(value, str):
        yield Text(path, value, False)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _texts(item, [*path, index])
    elif isinstance(value, dict):
        is_record = isinstance(path[-1], int)
        for key, item in value.items():
            if not is_record:
                yield Text([*path, key], key, True)
            yield from _texts(item, [*path, key])


def _in_named_params(
    error: OperatorError, manifest: dict[str, Any], params: dict[str, Any], texts: list[Text]
) -> list[Place]:
    places = []
    # The trainer of a search names its own parameters, which the search holds in `space` or `params`.
    is_nested = not error.message.startswith(f"{manifest['algo_name']}:")
    holders = [name for name, spec in manifest["params"]["properties"].items() if "x-params-of" in spec and is_nested]
    for problem in error.details.get("problems") or ():
        if not isinstance(problem, dict) or not (
            found := re.match(r"(\w+)(?:\.(.+)|\[(\d+)])?", str(problem.get("param")))
        ):
            continue
        name, key, index = found.groups()
        holder = next((each for each in holders if name in (params.get(each) or {})), None)
        if holder is None and name not in params:
            continue
        path: Path = [holder, name] if holder else [name, *([key] if key else [int(index)] if index else [])]
        inside = [text for text in texts if text.path[: len(path)] == path and len(text.path) > len(path)]
        message = str(problem.get("message"))
        refined = [] if holder else _at_quoted_column(error, inside)
        places.append(
            (refined[0] if refined else {"path": path}) | {"message": f"{name}: {message}" if holder else message}
        )
    return places


def _in_sql(error: OperatorError, texts: list[Text]) -> list[Place]:
    queries = [text for text in texts if text.path[-1] in SQL_PARAMS and not text.is_key]
    if not queries:
        return []
    from ..sql.expression import title_of

    for path, text, _ in queries:
        if error.message.startswith("query:" if path[-1] == "query" else title_of(text)):
            return [{"path": path, **_at_word(text, error.details)}]
    return []


def _at_word(text: str, details: dict[str, Any]) -> Place:
    word = details.get("word") or next(iter(details.get("missing") or ()), None)
    if word is None:
        return {}
    offset = details.get("offset")
    if offset is None or not text.startswith(word, offset):
        # Quoted text and comments are skipped, and so is a longer name that contains the word.
        tokens = re.finditer(rf"'[^']*'|--[^\n]*|/\*.*?\*/|(?<!\w)({re.escape(word)})(?!\w)", text, re.DOTALL)
        offset = next((token.start() for token in tokens if token[1]), None)
    if offset is None:
        return {}
    position = {"line": text.count("\n", 0, offset) + 1, "column": offset - text.rfind("\n", 0, offset)}
    suggestion = details.get("suggestions", {}).get(word)
    return {"word": word, "occurrence": text.count(word, 0, offset), "position": position, "suggestion": suggestion}


def _at_missing_columns(error: OperatorError, texts: list[Text]) -> list[Place]:
    missing, places = error.details.get("missing") or (), []
    for name in missing:
        found = next((text for text in texts if text.text == name and text.path[-1] not in NOT_COLUMNS), None)
        found = found or next((text for text in texts if text.text == name and text.is_key), None)
        if found is not None:
            suggestion = error.details.get("suggestions", {}).get(name)
            place = {"path": found.path, "is_key": found.is_key, "word": name, "suggestion": suggestion}
            advice = f'; did you mean "{suggestion}"?' if suggestion else ""
            places.append(place | ({"message": f'the table has no column "{name}"{advice}'} if missing[1:] else {}))
    return places


def _at_quoted_column(error: OperatorError, texts: list[Text]) -> list[Place]:
    for name in filter(None, [error.details.get("column"), *re.findall(r'"([^"]+)"', error.message)]):
        for path, text, is_key in texts:
            if text == name:
                return [{"path": path, "is_key": is_key}]
    return []


def _at_leading_name(error: OperatorError, params: dict[str, Any]) -> list[Place]:
    found = re.match(r"(?:algo_\w+: )?(\w+): ", error.message)
    return [{"path": [found[1]]}] if found and found[1] in params else []
