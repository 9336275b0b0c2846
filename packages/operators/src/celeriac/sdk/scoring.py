"""The requests of one prediction, which may have any number of rows."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from .display import notify
from .errors import ApiError, Json
from .frames import Cell
from .transport import Transport, route

# A request can have 16 MiB, and JSON takes up to 12 bytes for one character.
MAX_CHARACTERS = 1_000_000

Rows = list[list[Cell]]


class Scoring:
    """The version that answers the first request answers all."""

    def __init__(
        self, transport: Transport, name: str, choice: Json, *, explain: bool, strict: bool, timeout: float
    ) -> None:
        self.warnings: dict[tuple[str, str | None], Json] = {}
        self._transport = transport
        self._path = route("models", name, "predict")
        self._query = {**choice, "timeout": timeout, "explain": explain or None, "strict": strict or None}

    @property
    def version(self) -> object:
        return self._query["version"]

    def score(self, columns: list[str], batches: Iterable[Rows], labels: Sequence[object]) -> Iterator[list[Json]]:
        """Yields the answers to each request, and then prints the warnings. `labels` name the rows to the user."""
        start = 0
        for rows in (part for batch in batches for part in _split_by_size(batch)):
            yield self._send(columns, rows, labels[start : start + len(rows)])
            start += len(rows)
        for warning in self.warnings.values():
            count = f"in {len(warning['rows'])} of {start} rows, " if warning["rows"] and start > 1 else ""
            notify(f"warning: {count}{warning['message']}")

    def _send(self, columns: list[str], rows: Rows, labels: Sequence[object]) -> list[Json]:
        body = {"columns": columns, "rows": rows}
        try:
            answer = self._transport.send("POST", self._path, body, query=self._query, is_repeatable=True)
        except ApiError as error:
            _name_rows(error, labels)
            raise
        self._query |= {"version": answer["model"]["version"], "alias": None}
        for warning in answer.get("warnings", []):
            merged = self.warnings.setdefault((warning["code"], warning["input"]), warning | {"rows": []})
            merged["rows"] += [labels[row] for row in warning["rows"]]
        return [_flatten_answer(each) for each in answer["predictions"]]


def _split_by_size(rows: Rows) -> Iterator[Rows]:
    first = characters = 0
    for at, row in enumerate(rows):
        size = sum(len(cell) for cell in row if isinstance(cell, str))
        if at > first and characters + size > MAX_CHARACTERS:
            yield rows[first:at]
            first, characters = at, 0
        characters += size
    yield rows[first:]


def _name_rows(error: ApiError, labels: Sequence[object]) -> None:
    """The server counts rows within one request. The user knows them by their index."""
    for field in error.details.get("fields", []):
        if found := re.fullmatch(r"rows\[(\d+)\](?:\.(.*))?", field.get("path", ""), re.DOTALL):
            field["path"] = f"row {labels[int(found[1])]!r}" + (f", column {found[2]!r}" if found[2] else "")


def _flatten_answer(answer: Json) -> Json:
    """Uses the column names of the `predict` operator."""
    probabilities = answer.pop("probabilities", None) or {}
    explanation = answer.pop("explanation", None)
    answer |= {f"predict_probability_{label}": value for label, value in probabilities.items()}
    if explanation is not None:
        answer |= {"explain_scale": explanation["scale"], "explain_base": explanation["base"]}
        answer |= {f"contribution_{name}": value for name, value in explanation["contributions"].items()}
    return answer
