"""Joins the pages of `GET /experiments` into one DataFrame."""

from __future__ import annotations

from collections import Counter
from typing import Any

import pandas as pd

from ..errors import Json
from ..transport import Transport

_PAGE_SIZE = 1_000
_FIELDS = ["dag_name", "dag_version", "commit", "state", "created_at", "finished_at", "submitted_by", "note"]


def read_experiments(transport: Transport, limit: int, **query: object) -> pd.DataFrame:
    pages: list[Json] = []
    runs: list[Json] = []
    cursor = None
    while len(runs) < limit:
        size = min(limit - len(runs), _PAGE_SIZE)
        pages.append(transport.get("experiments", mergeable=True, cursor=cursor, limit=size, **query))
        runs += pages[-1]["items"]
        if (cursor := pages[-1]["next_cursor"]) is None:
            break
    names = {column["key"]: column["name"] for page in pages for column in page["metrics"]}
    # A metric keeps the id of its operator only where several operators of a DAG report it.
    repeated = {
        (run["dag_id"], name)
        for run in runs
        for name, count in Counter(names[key] for key in run["metrics"]).items()
        if count > 1
    }
    metrics = [
        {key if (run["dag_id"], names[key]) in repeated else names[key]: value for key, value in run["metrics"].items()}
        for run in runs
    ]
    frame = pd.DataFrame(runs, columns=["id", *_FIELDS]).assign(
        tags=[run.get("tags", []) for run in runs],
        models=[["{name}/{version}".format_map(model) for model in run["models"]] for run in runs],
    )
    for name in ("created_at", "finished_at"):
        frame[name] = pd.to_datetime(frame[name], utc=True)
    parameters = {key: [run["parameters"].get(key) for run in runs] for key in _choose_parameters(pages)}
    parts = [frame, pd.DataFrame(parameters).add_prefix("params."), pd.DataFrame(metrics).add_prefix("metrics.")]
    return pd.concat(parts, axis=1).set_index("id").rename_axis("run_id")


def _choose_parameters(pages: list[Json]) -> list[str]:
    """Keeps the parameters of runs, and those of operators that differ within a page or between pages."""
    digests: dict[str, Any] = {}
    chosen = []
    for column in (column for page in pages for column in page["parameters"]):
        first = digests.setdefault(column["key"], column.get("digest"))
        if column["operator"] is None or column["differs"] or first != column.get("digest"):
            chosen.append(column["key"])
    return list(dict.fromkeys(chosen))
