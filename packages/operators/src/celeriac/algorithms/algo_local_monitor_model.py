"""Measures a model's error by version and UTC day, and decides whether the pinned version has become worse."""

from __future__ import annotations

import datetime as dt
import json
import math
import os
import tempfile
from collections import Counter, deque
from collections.abc import Iterator
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

from ..artifacts.tables import read_sidecar
from ..context import Context
from ..data.prediction_log import find_period, open_log, select_columns
from ..errors import InvalidInput
from ..evaluation import live_error
from ..runtime.heap import release_free_memory
from ..sql.engine import read_batches
from ..tabular.columns import label_text, require
from .algo_local_load_model import require_pin
from .algo_local_read_predictions import BATCH_ROWS

Json = dict[str, Any]
# A version, a day, the number of its predictions, and its labelled rows under the column names of the log.
Day = tuple[int, str, int, pd.DataFrame]
PROBABILITY = "predict_probability_"
RECORDED_DAYS = 250  # More would not fit into the result message.
COLUMNS = {"version": "int64", "day": "string", "predictions": "int64", "labels": "int64", "loss": "string"}


def run(ctx: Context) -> None:
    pin = require_pin(ctx)
    deployment = read_sidecar(pin["uri"])
    output = deployment["signature"]["outputs"][0]
    if deployment.get("task") == "clustering" or output["type"] == "json" or output.get("list"):
        raise InvalidInput(f"{pin['name']} predicts neither a class nor a number; measure it with read_predictions")
    monitor = Monitor(ctx, pin, deployment)
    days = [monitor.add(*day) for day in (split_table if ctx.has_input(0) else split_log)(ctx, pin, deployment)]
    monitor.report()
    numbers = dict.fromkeys(["error", "held_out", *(name for day in days for name in day["metrics"])], "float64")
    schema = pa.schema([(name, pa.type_for_alias(kind)) for name, kind in (COLUMNS | numbers).items()])
    writer = ctx.table_writer(0, schema)
    writer.write(pa.Table.from_pylist([day | day["metrics"] for day in days], schema))
    ctx.end_table(0, writer, {})
    if not ctx.is_dry_run:
        recorded = {"name": pin["name"], "days": days[-RECORDED_DAYS:], "withdrawn_from": find_withdrawn_day(ctx)}
        ctx.record_model_days(recorded)


def find_withdrawn_day(ctx: Context) -> str:
    """Earlier measurements from this day on rest on labels that came too soon, or on a date in the future."""
    _, end = find_period(ctx)
    # A local date can be a day ahead of UTC.
    start = dt.datetime.now(dt.timezone.utc).timestamp() + 2 * 86_400 if end is None else max(0, end / 1_000)
    return dt.datetime.fromtimestamp(start, dt.timezone.utc).date().isoformat()


def split_log(ctx: Context, pin: Json, deployment: Json) -> Iterator[Day]:
    """The labelled rows pass through a file, so that the database has freed its memory before they are measured."""
    with tempfile.TemporaryFile(dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as file:
        with open_log(ctx, pin["name"], has_inputs=False) as database:
            own, _ = select_columns(database, deployment)
            names = [name for name in own if name in ("label", "predict_result") or name.startswith(PROBABILITY)]
            day = "epoch_ms(time)::DATE::VARCHAR AS day"
            counts = database.sql(
                f"SELECT {day}, version, count(*) FROM predictions GROUP BY ALL ORDER BY ALL"
            ).fetchall()
            cells = {f"c{index}": own[name] for index, name in enumerate(names)}
            selected = ", ".join(f"{cell} AS {alias}" for alias, cell in cells.items())
            labelled = f"SELECT {day}, version, {selected} FROM log WHERE label IS NOT NULL ORDER BY time, place"
            reader = database.sql(labelled).to_arrow_reader(BATCH_ROWS)
            with pq.ParquetWriter(file, reader.schema) as writer:
                for batch in read_batches(reader):
                    writer.write_batch(batch)
        release_free_memory()
        for date, version, count in counts:
            wanted = [("day", "=", date), ("version", "=", version)]
            rows = pq.read_table(file, columns=list(cells), filters=wanted, read_dictionary=list(cells))
            frame = rows.to_pandas(self_destruct=True).set_axis(names, axis=1)
            pa.default_memory_pool().release_unused()
            yield version, date, count, frame


def split_table(ctx: Context, pin: Json, deployment: Json) -> Iterator[Day]:
    table = ctx.table(0)
    names, facts = table.schema.names, table.sidecar
    is_log = {"predicted_at", "version"} <= set(names)
    score = facts.get("score_column") or "predict_probability"
    sources = {"label": ctx.params["target"], "predict_result": facts.get("prediction_column") or "predict_result"}
    sources |= {PROBABILITY + name[len(score) + 1 :]: name for name in names if name.startswith(f"{score}_")}
    classes = [label_text(each) for each in deployment.get("classes") or []]
    positive = label_text(facts.get("positive", deployment.get("positive")))
    has_one_score = len(sources) == 2 and len(classes) == 2 and positive in classes and score in names
    sources |= {PROBABILITY + positive: score} if has_one_score else {}
    sources |= {"time": "predicted_at", "version": "version"} if is_log else {}
    sources |= {"time": ctx.params["time"]} if ctx.params["time"] else {}
    require(table.schema.empty_table(), list(sources.values()), "column")
    read = table.read(list(dict.fromkeys(sources.values())))
    rows = pa.table({name: read[source] for name, source in sources.items()}).to_pandas()
    if has_one_score:
        rows[PROBABILITY + classes[1 - classes.index(positive)]] = 1 - rows[PROBABILITY + positive]
    if not is_log:
        rows["version"] = pin["version"]
    if "time" not in sources:
        rows["time"] = ctx.interval[0] if ctx.interval else dt.datetime.now(dt.timezone.utc)
    times = pd.to_datetime(rows["time"], utc=True, errors="coerce", format="ISO8601")
    if times.isna().any():
        raise InvalidInput(
            f'row {times.isna().argmax() + 1} has no date or time in "{sources["time"]}"; filter or cast it'
        )
    first_day, end = find_period(ctx)
    rows["time"] = times.dt.floor("D")
    if end is not None:
        rows = rows[times <= pd.Timestamp(end, unit="ms", tz="UTC")]
    elif (is_future := times >= pd.Timestamp(find_withdrawn_day(ctx), tz="UTC")).any():
        message = f"rows dated in the future were left out: {is_future.sum():,}, such as {times.max().date()}"
        ctx.warn("unusable_labels", message)
        rows = rows[~is_future]
    for (start, version), group in rows.groupby(["time", "version"]):
        if (day := start.date().isoformat()) >= first_day:
            yield int(version), day, len(group), group[group["label"].notna()]


class Monitor:
    """Takes the days in order, and keeps only the losses that the verdict needs."""

    def __init__(self, ctx: Context, pin: Json, deployment: Json) -> None:
        self._ctx, self._pin, self._deployment = ctx, pin, deployment
        self._classes = [label_text(each) for each in deployment.get("classes") or []]
        self._is_numeric = not self._classes and deployment["signature"]["outputs"][0]["type"] == "number"
        self._recent: deque[live_error.Floats] = deque(maxlen=live_error.JUDGED_DAYS)
        self._latest: Json = {}
        self._unusable: Counter[str] = Counter()

    def add(self, version: int, date: str, predictions: int, rows: pd.DataFrame) -> Json:
        day: Json = {"version": version, "day": date, "predictions": predictions, "labels": 0, "metrics": {}}
        measured = self._measure(rows[rows["predict_result"].notna()])
        if measured is None:
            return day
        known = {kind: live_error.find_held_out(self._deployment, kind) for kind in measured.losses}
        loss = next((kind for kind in known if known[kind]), next(iter(known)))
        losses = measured.losses[loss]
        metrics = {
            name: value for name, value in measured.metrics.items() if value is not None and math.isfinite(value)
        }
        day |= {"labels": len(losses), "loss": loss, "error": float(losses.mean()), "metrics": metrics}
        if version != self._pin["version"]:
            return day
        if loss != self._latest.get("loss"):
            self._recent.clear()
        self._recent.append(losses)
        given = self._ctx.params["held_out"]
        if held_out := known[loss] if given is None else live_error.HeldOut(given):
            day["held_out"] = held_out.error
            if len(recent := np.concatenate(self._recent)) >= live_error.LEAST_LABELS:
                day["worse"] = live_error.is_worse(recent, held_out)
        self._latest = day
        return day

    def _measure(self, rows: pd.DataFrame) -> live_error.Measured | None:
        pair = [rows["label"], rows["predict_result"]]
        scored = [name for name in rows.columns if name.startswith(PROBABILITY) and rows[name].notna().all()]
        shares = {name.removeprefix(PROBABILITY): rows[name].to_numpy(float) for name in scored}
        if self._is_numeric:
            truth, predicted = (pd.to_numeric(each, errors="coerce").to_numpy(float) for each in pair)
            usable = np.isfinite(truth - predicted) & ~live_error.find_slips(truth, self._deployment)
        else:
            classes = list(shares) or self._classes
            truth, predicted = (live_error.spell_classes(each, classes) for each in pair)
            # The scheduler has checked the labels of the log against the classes of all versions.
            is_checked = not self._ctx.has_input(0) or not classes
            usable = np.isin(truth, [*classes, *self._classes]) | is_checked
        self._unusable.update(str(value)[:40] for value in rows["label"][~usable])
        if not usable.any():
            return None
        if self._is_numeric:
            return live_error.measure_numbers(truth[usable], predicted[usable])
        # Some of the probabilities are not enough for a log loss.
        is_whole = np.allclose(sum(shares.values()), 1, atol=0.01)
        shares = {name: each[usable] for name, each in shares.items() if is_whole}
        return live_error.measure_classes(truth[usable], predicted[usable], shares)

    def report(self) -> None:
        ctx, latest, name = self._ctx, self._latest, self._pin["name"]
        subject, labels = f"version {self._pin['version']} of {name}", sum(map(len, self._recent))
        ctx.metric("worse", int(latest.get("worse", False)))
        ctx.metric("labels", labels)
        ctx.metric("model_version", self._pin["version"])
        if self._unusable:
            count, shown = sum(self._unusable.values()), json.dumps(list(self._unusable)[:5], ensure_ascii=False)[1:-1]
            ctx.warn("unusable_labels", f"labels that do not fit the model were left out: {count:,}, such as {shown}")
        if not labels:
            advice = "check target, days and label_delay" if ctx.has_input(0) else f"check `celeriac models log {name}`"
            ctx.warn("not_judged", f"{subject} has no labelled predictions; {advice}")
            return
        error = float(np.concatenate(self._recent).mean())
        ctx.metric("error", error)
        if "held_out" not in latest:
            advice = "wire an evaluation into its deploy operator, or set held_out here"
            ctx.warn("not_judged", f"{subject} has no held-out {latest['loss']} to compare with; {advice}")
            return
        ctx.metric("held_out", latest["held_out"])
        finding = f"{subject} has a {latest['loss']} of {error:.4g} on {labels:,} labels"
        finding += f", against {latest['held_out']:.4g} on held-out rows"
        if latest.get("worse"):
            ctx.warn("model_worse", finding)
        elif "worse" in latest:
            print(finding)
        else:
            ctx.warn("not_judged", f"{finding}, but it takes {live_error.LEAST_LABELS} labels to tell if it is worse")
