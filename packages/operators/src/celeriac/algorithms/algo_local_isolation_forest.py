"""Finds unusual rows without labels: random trees isolate them in few splits."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
from sklearn.ensemble import IsolationForest

from ..artifacts import reports
from ..context import Context
from ..learning.estimators import AnomalyDetector
from ..learning.supervised import arguments
from ..learning.training import model_facts, require_float32, unlabelled_set
from ..learning.watched_fit import watched_fit
from ..runtime.compat import zip
from ..tabular.columns import with_columns
from ..tabular.distribution import histogram

BATCH_ROWS = 65_536
BINS = 20
LABELS = {"task": "binary_classification", "classes": [0, 1], "positive": 1}


def run(ctx: Context) -> None:
    data = unlabelled_set(ctx)
    require_float32(data)
    rows = len(data.x)
    ctx.progress(0, rows, f"fitting {rows} rows, {len(data.names)} features", at_once=True)
    forest = IsolationForest(
        **arguments(ctx, "n_estimators", "random_state"),
        contamination=ctx.params["contamination"] or "auto",
        max_samples=min(ctx.params["max_samples"], rows),
        max_features=float(ctx.params["max_features"]),
    )
    with watched_fit() as fit:
        model = AnomalyDetector(forest.fit(data.x))
    scores = np.empty(rows)
    for start in range(0, rows, BATCH_ROWS):
        ctx.progress(start, rows, "scoring")
        scores[start : start + BATCH_ROWS] = model.predict_proba(data.x[start : start + BATCH_ROWS])[:, 1]
    flags = (scores >= model.positive_from_).astype(np.int64)
    metrics = {"anomalies": int(flags.sum()), "anomaly_share": float(flags.mean()), "threshold": -forest.offset_}
    metrics |= fit.metrics()
    uri = ctx.write_model(0, model, model_facts(ctx, data, **LABELS, compat=[], metrics=metrics, summary={}))
    out = with_columns(ctx.table(0).read(), {"anomaly": pa.array(flags), "anomaly_score": pa.array(scores)})
    ctx.write_table(
        1, out, facts={"prediction_column": "anomaly", "score_column": "anomaly_score", "model": uri, **LABELS}
    )
    counts, edges = histogram(scores, BINS)
    bars = [(f"{edge:.3f}", int(count)) for edge, count in zip(edges, counts, strict=False)]
    ctx.write_report(2, metrics, [reports.bar("scores", "Anomaly scores", "score from", "rows", bars)], model=uri)
    ctx.progress(rows, rows, "trained")
