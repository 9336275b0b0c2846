"""Outputs a model's prediction log with its labels."""

from __future__ import annotations

from typing import Any

import pyarrow as pa

from ..artifacts.tables import read_sidecar
from ..context import Context
from ..data.prediction_log import open_log, select_columns
from ..sql.engine import read_batches
from .algo_local_load_model import require_pin

BATCH_ROWS = 65_536


def run(ctx: Context) -> None:
    pin = require_pin(ctx)
    deployment = read_sidecar(pin["uri"])
    zoned = {spec["name"] for spec in deployment["signature"]["inputs"] if spec.get("observed", {}).get("zone")}
    converted: list[str] = []
    with open_log(ctx, pin["name"]) as database:
        columns, inputs = select_columns(database, deployment)
        taken = {name.lower() for name in columns}
        for given, expression in inputs.items():
            name = given
            while name.lower() in taken or (name != given and name in inputs):
                name = f"input_{name}"
            columns[name] = expression
            if given in zoned:
                converted.append(name)
        wanted = "WHERE label IS NOT NULL" if ctx.params["labelled"] else ""
        query = f"SELECT {', '.join(columns.values())} FROM log {wanted} ORDER BY time, place"
        reader = database.sql(query).to_arrow_reader(BATCH_ROWS)
        schema = reader.schema.empty_table().rename_columns(list(columns)).schema
        writer = ctx.table_writer(0, schema)
        for batch in read_batches(reader):
            writer.write(pa.Table.from_arrays(batch.columns, schema=schema))
    # With these facts, an evaluation reads the log like the output of `predict`.
    facts: dict[str, Any] = {name: deployment.get(name) for name in ("task", "classes", "positive")}
    if "predict_probability" in columns:
        facts["score_column"] = "predict_probability"
    ctx.end_table(0, writer, facts | {"prediction_column": "predict_result", "utc_columns": converted})
    ctx.metric("rows", writer.rows)
