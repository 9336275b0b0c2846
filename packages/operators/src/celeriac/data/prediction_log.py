"""Reads a model's prediction log with its labels. `packages/serving/src/log/log-files.ts` describes the files."""

from __future__ import annotations

import contextlib
import datetime as dt
import json
import math
import os
import re
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ..context import Context
from ..errors import OperatorError
from ..sql import engine
from ..steps.polling import to_seconds
from ..storage import storage, uris

if TYPE_CHECKING:
    from duckdb import DuckDBPyConnection

Json = dict[str, Any]
_FILE = re.compile(r"\d{4}-\d\d-\d\d/[\w-]+\.jsonl\.gz")
_FIELDS = {
    "predictions": {"key": "VARCHAR", "time": "BIGINT", "version": "BIGINT", "answer": "JSON", "inputs": "JSON"},
    "labels": {"key": "VARCHAR", "time": "BIGINT", "label": "JSON", "unsampled": "BOOLEAN"},
}
_DECLARED = {"number": "DOUBLE", "boolean": "BOOLEAN", "datetime": "TIMESTAMP"}
_FOUND = {"UBIGINT": "BIGINT", "BIGINT": "BIGINT", "HUGEINT": "BIGINT", "DOUBLE": "DOUBLE", "BOOLEAN": "BOOLEAN"}

# Each label goes to the last earlier prediction of its key, and a prediction keeps its latest label.
_JOIN = """
CREATE TABLE matches AS
  SELECT l.*, p.prediction FROM (SELECT rowid AS place, * FROM labels) l
  ASOF LEFT JOIN (SELECT key, time, max(rowid) AS prediction FROM predictions GROUP BY ALL) p
  ON l.key = p.key AND l.time >= p.time;
CREATE VIEW log AS
  SELECT p.rowid AS place, p.*, m.label FROM predictions p
  LEFT JOIN (SELECT prediction, max(place) AS place FROM matches GROUP BY ALL) latest ON latest.prediction = p.rowid
  LEFT JOIN matches m ON m.place = latest.place
"""


def find_period(ctx: Context) -> tuple[str, int | None]:
    """The first day and the last millisecond that the parameters `days` and `label_delay` allow."""
    delay = to_seconds(ctx.params["label_delay"] or 0)
    if math.isnan(delay):
        raise ctx.invalid("label_delay", "must be a duration such as 12h or 14d")
    end, days = time.time() - delay, ctx.params["days"]
    start = 0 if days is None else max(0, end - (days - 1) * 86_400)
    first = dt.datetime.fromtimestamp(start, dt.timezone.utc).date()
    return first.isoformat(), int(end * 1_000) if delay else None


@contextlib.contextmanager
def open_log(ctx: Context, name: str, *, has_inputs: bool = True) -> Iterator[DuckDBPyConnection]:
    """A database for `select_columns`, whose view `log` has the predictions of the period."""
    if ctx.artifact_root is None:
        raise OperatorError("the task names no artifact store")
    first_day, end = find_period(ctx)
    with tempfile.TemporaryDirectory(prefix="celeriac-log-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as folder:
        files = _download(uris.join(ctx.artifact_root, "predictions", name), first_day, Path(folder))
        with engine.connect(files=files) as database, engine.explained(f"the prediction log of {name}"):
            for table, fields in _FIELDS.items():
                database.execute(f"CREATE TABLE {table} ({', '.join(map(' '.join, fields.items()))})")
                if own := [file for file in files if Path(file).name.startswith("labels-") == (table == "labels")]:
                    source = (
                        f"read_json(?, format = 'newline_delimited', columns = {fields}, hive_partitioning = false)"
                    )
                    cells = "*" if has_inputs or table == "labels" else "* REPLACE (NULL AS inputs)"
                    database.execute(f"INSERT INTO {table} SELECT {cells} FROM {source}", [own])
            database.execute(_JOIN + ("" if end is None else f"; DELETE FROM predictions WHERE time > {end}"))
            _report_unknown_keys(ctx, database)
            yield database


def _download(uri: str, first_day: str, folder: Path) -> list[str]:
    """Copies the files, and returns their paths in the order in which they were begun."""
    store, prefix = storage.locate(uri)
    names = [name for name in store.list(prefix) if _FILE.fullmatch(name) and name >= first_day]
    expired: set[str] = set()

    def copy(name: str) -> None:
        (folder / name).parent.mkdir(exist_ok=True)
        try:
            (folder / name).write_bytes(store.get(f"{prefix}/{name}"))
        except FileNotFoundError:  # Housekeeping is deleting this day, and a part of it would give a wrong error.
            expired.add(name[:10])

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(copy, names))
    return [str(folder / name) for name in names if name[:10] not in expired]


def _report_unknown_keys(ctx: Context, database: DuckDBPyConnection) -> None:
    """Only the last 24 hours of labels count, because older ones outlive their predictions."""
    [(count, examples)] = database.execute(
        """SELECT count(*), min(key, 5) FROM (
          SELECT key FROM matches WHERE unsampled IS NULL AND time > (SELECT max(time) FROM labels) - 86400000
          GROUP BY key HAVING count(prediction) = 0)"""
    ).fetchall()
    ctx.metric("unknown_keys", count)
    if count:
        shown = json.dumps(examples, ensure_ascii=False)[1:-1]
        ctx.warn(
            "unknown_keys", f"labelled keys without an earlier prediction in these days: {count:,}, such as {shown}"
        )


def select_columns(database: DuckDBPyConnection, deployment: Json) -> tuple[dict[str, str], dict[str, str]]:
    """SQL expressions over `log` by column name: the log's own columns, and the inputs.

    Types follow the version's signature, unless another version has logged values that do not fit it.
    """
    answer, inputs, label = (_find_structure(database, field) for field in ("answer", "inputs", "label"))
    answer, inputs = (each if isinstance(each, dict) else {} for each in (answer, inputs))
    signature, classes = deployment["signature"], deployment.get("classes")
    result = signature["outputs"][0] | {"integer": bool(classes)}
    own = {"key": "key", "predicted_at": "epoch_ms(time)::TIMESTAMPTZ", "version": "version"}
    own["predict_result"] = _extract("answer", ["predict_result"], answer.pop("predict_result", "NULL"), result)
    probabilities, number = answer.pop("probabilities", None), {"type": "number"}
    own |= {name: _extract("answer", [name], kind, number) for name, kind in answer.items()}
    for name in probabilities if isinstance(probabilities, dict) else ():
        own[f"predict_probability_{name}"] = _extract("answer", ["probabilities", name], "DOUBLE", number)
    own["label"] = _extract("label", [], label, result)
    specs = {spec["name"]: spec for spec in signature["inputs"]}
    return own, {name: _extract("inputs", [name], kind, specs.get(name, {})) for name, kind in inputs.items()}


def _find_structure(database: DuckDBPyConnection, field: str) -> Any:
    """`json_group_structure` joins its rows into one text in memory, so it gets one example of each name and type."""
    source, place = ("log", "place") if field == "label" else ("predictions", "rowid")
    examples = f"SELECT first({field}) AS example, min({place}) AS place FROM {source} GROUP BY json_structure({field})"
    if field != "label":
        examples = f"""SELECT json_object(part.key, first(part.value)) AS example, min((place, part.id)) AS place
          FROM ({examples}), json_each(example) part GROUP BY part.key, json_structure(part.value)"""
    [(found,)] = database.execute(f"SELECT json_group_structure(example) FROM ({examples} ORDER BY place)").fetchall()
    return json.loads(found or '"NULL"')


def _extract(field: str, steps: list[str], found: object, spec: Json) -> str:
    pointer = "".join("/" + step.replace("~", "~0").replace("/", "~1").replace("'", "''") for step in steps) or "$"
    if isinstance(found, list):
        return f"({field} -> '{pointer}')::{_choose_type(found[0], spec)}[]"
    text, kind = f"({field} ->> '{pointer}')", _choose_type(found, spec)
    if kind != "TIMESTAMP":
        return f"{text}::{kind}"
    # DuckDB takes an offset only after seconds.
    return rf"regexp_replace({text}, '^(.{{16}})([Z+-])', '\1:00\2')::TIMESTAMPTZ::TIMESTAMP"


def _choose_type(found: object, spec: Json) -> str:
    declared = _DECLARED.get(spec.get("type", ""), "VARCHAR")
    if found == "NULL" or (found, declared) == ("VARCHAR", "TIMESTAMP"):
        return declared
    kind = _FOUND.get(str(found), "VARCHAR")
    return "DOUBLE" if (kind, declared) == ("BIGINT", "DOUBLE") and not spec.get("integer") else kind
