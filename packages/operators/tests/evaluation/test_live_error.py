"""The prediction log as a table, and its errors against scikit-learn's on the records of the caller."""

from __future__ import annotations

import datetime as dt
import gzip
import json
import secrets
import time

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
from sklearn import metrics

from celeriac.errors import InvalidInput, InvalidParams
from celeriac.storage import storage, uris

DAY = 86_400_000
START = (int(time.time() * 1000) // DAY - 20) * DAY


def day_of(ms):
    return dt.datetime.fromtimestamp(ms / 1000, dt.UTC).date().isoformat()


class Served:
    """Version 2 of a model, and the files that a scheduler would write for it."""

    def __init__(self, workspace, classes=None, held_out=None, inputs=(), **more):
        self.workspace, self.uri = workspace, workspace.table(pa.table({"x": [1]}))["uri"]
        kind = {str: "string", bool: "boolean"}.get(type(classes and classes[0]), "number")
        signature = {"inputs": list(inputs), "outputs": [{"name": "predict_result", "type": kind}]}
        sidecar = {"classes": classes, "metrics": held_out or {}, "signature": signature, **more}
        storage.write_bytes(uris.join(self.uri, "sidecar.json"), json.dumps(sidecar).encode())

    def write(self, prefix, lines):
        name = f"{prefix}{lines[0]['time']}-{secrets.token_hex(4)}.jsonl.gz"
        uri = uris.join(self.workspace.uri, "predictions", "m", day_of(lines[0]["time"]), name)
        storage.write_bytes(uri, gzip.compress("\n".join(map(json.dumps, lines)).encode()))

    def predict(self, at, results, **more):
        answers = [{"key": key, "answer": {"predict_result": result}} for key, result in results]
        self.write("", [each | {"time": at, "version": 2, **more} for each in answers])

    def label(self, at, pairs, **more):
        self.write("labels-", [{"key": key, "time": at, "label": label, **more} for key, label in pairs])

    def run(self, name, *inputs, is_dry_run=False, **params):
        pins = {"model:m": {"name": "m", "version": 2, "uri": self.uri}}
        task = {"datasets": pins, "artifact_root": self.workspace.uri, "is_dry_run": is_dry_run}
        return self.workspace.run(f"algo_local_{name}", {"model": "m", **params}, *inputs, **task)


def warnings_of(result):
    return {each["code"]: each["message"] for each in result.raw.get("warnings", [])}


@pytest.mark.parametrize("classes", [None, [0, 1], [False, True], ["A", "a", "it's/~"]])
def test_daily_errors_equal_those_of_scikit_learn_with_late_repeated_and_corrected_labels(workspace, classes):
    served, rng, records = Served(workspace, classes), np.random.default_rng(5), []

    def draw():
        return classes[rng.integers(len(classes))] if classes else float(rng.normal())

    for day in range(3):
        lines = []
        for row in range(120):
            answer, shares = {"predict_result": draw()}, rng.dirichlet(np.ones(len(classes or [0]))).tolist()
            if classes:
                answer["probabilities"] = dict(zip(classes, shares, strict=True))
            at = START + day * DAY + (DAY - 1) * row // 119
            lines.append({"key": f"{day}-{row}", "time": at, "version": 1 + row % 2, "answer": answer})
            own = {"day": day_of(at), "shares": shares, "truth": draw(), "is_known": row % 5 > 0}
            records.append(lines[-1] | answer | own)
        served.write("", lines)
    truths = [(each["key"], each["truth"]) for each in records if each["is_known"]]
    served.label(START + 3 * DAY, [(key, draw()) for key, _ in truths[:90]])
    served.label(START + 4 * DAY, [(key, draw()) for key, _ in truths[:30]] + truths[:200])
    served.label(START + 9 * DAY, [*truths[150:], ("nobody", draw())])
    served.label(START + 9 * DAY, [("left out", draw())], unsampled=True)

    result = served.run("monitor_model")
    days = {(each["version"], each["day"]): each for each in result.raw["model_days"]["days"]}
    assert len(days) == 6
    for group, rows in pd.DataFrame(records).groupby(["version", "day"]):
        known, found = rows[rows.is_known], days[group]
        assert (found["predictions"], found["labels"]) == (60, 48)
        if classes:
            expected = metrics.log_loss(known.truth, known.shares.tolist(), labels=classes)
            assert found["metrics"]["accuracy"] == metrics.accuracy_score(known.truth, known.predict_result)
        else:
            expected = metrics.mean_absolute_error(known.truth, known.predict_result)
            rmse = metrics.root_mean_squared_error(known.truth, known.predict_result)
            assert found["metrics"]["rmse"] == pytest.approx(rmse, rel=1e-12)
        assert found["error"] == pytest.approx(expected, rel=1e-12)
    assert result.metrics["unknown_keys"] == 1
    assert '"nobody"' in warnings_of(result)["unknown_keys"]
    wired = served.run("monitor_model", served.run("read_predictions").out())
    assert wired.raw["model_days"] == result.raw["model_days"]


def test_a_label_belongs_to_the_last_prediction_before_it(workspace):
    served = Served(workspace)
    served.label(START, [("7", 9)])
    served.predict(START + 1, [("7", 1), ("007", 2), ("7", 3)])
    served.label(START + 1, [("7", 30)])
    served.predict(START + DAY, [("7", 4)])
    served.label(START + 2 * DAY, [("7", 40.5)])
    served.predict(START + 19 * DAY, [("7", 5)])
    assert served.run("read_predictions").columns()["label"] == [None, None, 30, 40.5, None]
    assert served.run("read_predictions", labelled=True).columns()["predict_result"] == [3, 4]
    assert served.run("read_predictions", days=5).columns()["predict_result"] == [5]
    assert served.run("read_predictions", label_delay="5d").columns()["predict_result"] == [1, 2, 3, 4]
    with pytest.raises(InvalidParams, match="label_delay"):
        served.run("read_predictions", label_delay="soon")


def test_inputs_have_the_types_of_the_signature_and_never_replace_a_column(workspace):
    kinds = {"label": "string", 'a"b.c': "number", "at": "datetime", "At": "boolean", "gap": "number"}
    inputs = [{"name": name, "type": kind} for name, kind in kinds.items()]
    served = Served(workspace, inputs=[*inputs, {"name": "v", "type": "number", "list": 2}])
    given = {"label": "007", 'a"b.c': 1, "at": "2026-03-01T10:00+02:00", "At": True, "gap": None, "v": [1, 2.5]}
    served.predict(START, [("k", 1)], inputs=given | {"retired": 3})
    table = served.run("read_predictions").table()
    expected = given | {"label": None, "input_label": "007", "at": dt.datetime(2026, 3, 1, 8), "retired": 3}
    assert table.select(list(expected)).to_pylist() == [expected]
    assert table["gap"].type == table["label"].type == pa.float64()


def test_a_retraining_learns_which_logged_times_are_in_utc(workspace):
    zones = {"sent": "Europe/Berlin", "due": None}
    inputs = [{"name": name, "type": "datetime", "observed": {"zone": zone}} for name, zone in zones.items()]
    served = Served(workspace, inputs=inputs)
    served.predict(START, [("k", 1)], inputs={"sent": "2026-03-01T10:00+01:00", "due": "2026-03-01T10:00"})
    assert served.run("read_predictions").sidecar()["utc_columns"] == ["sent"]


def test_an_empty_log_is_an_empty_table_and_not_worse(workspace):
    served = Served(workspace, ["no", "yes"], {"log_loss": 0.3})
    assert served.run("read_predictions").columns()["label"] == []
    result = served.run("monitor_model")
    assert result.metrics["worse"] == 0
    assert "celeriac models log m" in warnings_of(result)["not_judged"]
    served.predict(START, [("k", "no")])
    served.label(START, [("k", "yes")])
    assert "it takes 200 labels" in warnings_of(served.run("monitor_model", held_out=0.1))["not_judged"]


def test_only_the_last_seven_labelled_days_of_the_serving_version_are_judged(workspace):
    served = Served(workspace, held_out={"mae": 1})

    def serve(day, count, error, version=2):
        keys = [f"{day}-{version}-{row}" for row in range(count)]
        served.predict(START + day * DAY, [(key, 0) for key in keys], version=version)
        served.label(START + day * DAY, [(key, error) for key in keys])

    serve(0, 199, 5)
    serve(14, 300, 50, version=1)
    assert served.run("monitor_model").metrics["worse"] == 0
    for day in range(2, 14, 2):
        serve(day, 40, 1.1)
    assert "model_worse" in warnings_of(served.run("monitor_model"))
    assert served.run("monitor_model", held_out=4).metrics["worse"] == 0
    serve(14, 40, 1.1)
    result = served.run("monitor_model", is_dry_run=True)
    assert (result.metrics["worse"], result.metrics["labels"], result.raw.get("model_days")) == (0, 280, None)


def test_a_wired_table_is_measured_without_its_unusable_labels(workspace):
    served = Served(workspace, [0, 1], {"accuracy": 0.9})
    rows = {"y": ["1.0", "0", "maybe", None], "predict_result": [1, 1, 1, 1], "on": [dt.date(2026, 5, 1)] * 4}
    table = workspace.table(pa.table(rows))
    result = served.run("monitor_model", table, target="y", time="on")
    [day] = result.raw["model_days"]["days"]
    assert (day["day"], day["labels"], day["loss"], day["error"]) == ("2026-05-01", 2, "error_rate", 0.5)
    assert day["held_out"] == pytest.approx(0.1)
    assert '"maybe"' in warnings_of(result)["unusable_labels"]
    with pytest.raises(InvalidInput, match="label"):
        served.run("monitor_model", table)


@pytest.mark.parametrize("loss", ["log_loss", "error_rate", "mae"])
@pytest.mark.parametrize(("held_rows", "live_rows"), [(150, 200), (150, 5_000), (2_000, 200)])
def test_honest_resamples_are_not_worse_and_shuffled_labels_always_are(loss, held_rows, live_rows):
    from celeriac.evaluation.live_error import HeldOut, is_worse

    rng = np.random.default_rng(11)

    def draw_losses(rows, arrange=np.asarray):
        signal = 3 * rng.normal(size=rows)
        if loss == "mae":
            return np.abs(arrange(signal + rng.standard_t(4, rows)) - signal)
        score = 1 / (1 + np.exp(-signal))
        likely = np.where(arrange(rng.random(rows) < score), score, 1 - score)
        return -np.log(likely) if loss == "log_loss" else (likely < 0.5).astype(float)

    held = [HeldOut(draw_losses(held_rows).mean(), held_rows) for _ in range(200)]
    assert sum(is_worse(draw_losses(live_rows), each) for each in held) <= 1
    assert all(is_worse(draw_losses(live_rows, rng.permutation), each) for each in held)

    def spoil(losses, count):
        losses[:count] = {"mae": 10 ** rng.uniform(2, 9), "log_loss": 36, "error_rate": 1}[loss]
        return losses

    assert sum(is_worse(spoil(draw_losses(live_rows), 1), each) for each in held) <= 1
    for count in (1, 3):
        assert all(is_worse(spoil(draw_losses(live_rows, rng.permutation), count), each) for each in held)


RANGE = {"label_range": {"min": 0, "max": 60, "plausible": [-180, 240]}}


@pytest.mark.parametrize(("known", "shift", "bad"), [({}, 5, 1), (RANGE, 5, 1), (RANGE, 0, 30), ({}, 0, 1)])
def test_a_few_bad_labels_neither_hide_nor_fake_a_worse_model(workspace, known, shift, bad):
    served, rng = Served(workspace, held_out={"mae": 0.81, "rows": 500}, **known), np.random.default_rng(1)
    labels = [*[99_999] * bad, *(30 + shift + rng.normal(size=800 - bad))]
    served.predict(START, [(str(row), 30) for row in range(800)])
    served.label(START, [(str(row), label) for row, label in enumerate(labels)])
    result = served.run("monitor_model")
    assert result.metrics["worse"] == (shift > 0)
    if known:
        assert result.metrics["error"] == pytest.approx(np.abs(np.array(labels[bad:]) - 30).mean())
        assert "99999" in warnings_of(result)["unusable_labels"]


def test_labels_in_another_unit_are_not_left_out(workspace):
    served = Served(workspace, held_out={"mae": 0.81}, **RANGE)
    served.predict(START, [(str(row), 30) for row in range(300)])
    served.label(START, [(str(row), 1_800 + row) for row in range(300)])
    assert served.run("monitor_model").metrics["worse"] == 1


def test_one_bad_label_among_the_held_out_rows_hides_nothing(workspace):
    served = Served(workspace, held_out={"mae": 0.81 + 99_999 / 500, "max_error": 99_999.81, "rows": 500})
    served.predict(START, [(str(row), 30) for row in range(300)])
    served.label(START, [(str(row), 35 + row % 2) for row in range(300)])
    result = served.run("monitor_model")
    assert (result.metrics["worse"], result.metrics["held_out"]) == (1, pytest.approx(0.81))


def test_days_that_a_run_may_not_judge_are_withdrawn(workspace):
    served, today = Served(workspace, held_out={"mae": 1}), dt.datetime.now(dt.UTC).date()
    rows = {"label": [1, 9], "predict_result": [1, 1], "on": [today - dt.timedelta(20), dt.date(2099, 1, 1)]}
    result = served.run("monitor_model", workspace.table(pa.table(rows)), time="on")
    assert [day["error"] for day in result.raw["model_days"]["days"]] == [0]
    assert "2099-01-01" in warnings_of(result)["unusable_labels"]
    withdrawn = served.run("monitor_model", label_delay="14d").raw["model_days"]["withdrawn_from"]
    assert today - dt.date.fromisoformat(withdrawn) in (dt.timedelta(14), dt.timedelta(13))
