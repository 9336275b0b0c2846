"""Checks of the Python client against a real platform. python-sdk.e2e.ts runs them."""

import datetime
import decimal
import subprocess
import sys
import tempfile
from pathlib import Path

import pandas as pd
import pytest

from celeriac import ApiError, CeleriacError, Client, RunFailed, dag, operator, ops

client = Client()


def types():
    frame = pd.DataFrame(
        {
            "big": pd.array([2**62 + 1, None], dtype="Int64"),
            "zip": ["007", "<b>1e3</b>"],
            "flag": pd.array([True, None], dtype="boolean"),
            "price": [decimal.Decimal("1.10"), None],
            "day": [datetime.date(2026, 1, 31), None],
            "at": pd.to_datetime(["2026-01-31 12:00", None]).tz_localize(
                "Europe/Berlin"
            ),
        },
        index=pd.Index(["a", "b"], name="key"),
    )
    data = client.upload(frame, "<b>types")
    run = client.run(
        dag(name="<b>copy")(lambda: ops.pass_through(data, id="<b>x")), cache=False
    ).wait()
    output = run.output("<b>x")
    pd.testing.assert_frame_equal(output.to_pandas().set_index("key"), frame)
    for shown in (data, run, output):
        assert "&lt;b&gt;" in shown._repr_html_() and "<b>" not in shown._repr_html_()


def predictions():
    frame = pd.DataFrame(
        {"x": [n + 0.5 for n in range(2500)], "city": ["a", "b"] * 1250},
        index=range(5000, 0, -2),
    )
    labelled = frame.assign(y=frame.x > 1200)
    run = client.train(
        "logistic_regression", labelled, target="y", deploy="line", threshold=0.4
    ).wait()
    assert run.model.info["threshold"] == 0.4
    assert "<polyline" in run.report()._repr_html_()
    scores = run.model.predict(frame)
    assert scores.index.equals(frame.index) and scores.attrs["version"] == 1
    assert (scores["predict_result"] == (frame.x > 1200)).mean() > 0.95
    misspelt = frame.assign(city=["A", *["a"] * 2498, "B"])
    [warning] = run.model.predict(misspelt).attrs["warnings"]
    assert (warning["code"], warning["input"], warning["rows"]) == ("unknown_category", "city", [5000, 2])
    with pytest.raises(ApiError, match="row 5000, column 'city'"):
        run.model.predict(misspelt, strict=True)
    with pytest.raises(ApiError, match="row 2, column 'x'"):
        run.model.predict(frame.assign(x=[*range(2499), "many"]))
    with pytest.raises(CeleriacError, match="allow_pickle=True"):
        run.model.load()
    fitted = run.model.load(allow_pickle=True)
    assert (fitted.coef_ == run.output("train").load(allow_pickle=True).coef_).all()
    local = score_locally(fitted, frame.reset_index(drop=True))
    assert list(local["predict_probability"]) == pytest.approx(
        list(scores["predict_probability"])
    )
    assert list(local["predict_result"]) == list(scores["predict_result"])
    check_registry(client, labelled)


def check_registry(client, labelled):
    line = client.model("line")
    assert line.drift()["scores"] >= 2500
    other = client.train(
        "linear_regression", labelled, target="x", exclude=["y"], deploy="line"
    ).wait()
    assert "celeriac models promote line --version 2" in " ".join(other.warnings)
    assert ([held["version"] for held in other.held_versions], line.version) == ([2], 1)
    other.model.promote()
    assert [each["name"] for each in line.info["signature"]["inputs"]] == ["city"]
    assert line.start_log(key="order", inputs=["city"])["inputs"] == ["city"]
    receipt = line.add_labels({"a": 5, "b": 99999})
    assert "99999 in row 2" in receipt["warnings"][-1]
    assert not line.stop_log()["enabled"]
    assert (line.rollback().version, line.version) == (1, 1)
    other.model.set_canary(100)
    assert line.predict({"x": 1, "city": "a"}).attrs["version"] == 2
    assert line.set_canary(0).version == 1


def score_locally(model, rows):
    scoring = dag(name="scoring")(
        lambda: ops.predict(ops.read_file(data_id=1), ops.load_model(model="any"))
    )
    return (
        scoring.test(inputs={1: rows, "load_model": model})
        .output("predict")
        .to_pandas()
    )


SCALING = """
import pandas as pd
from celeriac import Model, StepContext, dag, operator, ops

class Scale:
    def __init__(self, factor):
        self.factor = factor

    def predict(self, rows):
        return rows["x"] * self.factor

@operator
def make_rows() -> pd.DataFrame:
    return pd.DataFrame({"x": [1.5, 2.5]})

@operator
def fit(rows: pd.DataFrame, factor: int, ctx: StepContext) -> Model:
    ctx.metric("loss", 1 / factor)
    return Scale(factor)

@dag
def scaling(factor: int = 2):
    ops.deploy(fit(make_rows(), factor), name="scale")
"""


def experiments():
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "scaling.py").write_text(SCALING)
        git = [
            "git",
            "-C",
            folder,
            "-c",
            "user.name=test",
            "-c",
            "user.email=test@example.org",
        ]
        for command in (
            "init -q",
            "add .",
            "commit --no-gpg-sign -m first",
            "rev-parse HEAD",
        ):
            commit = subprocess.check_output(
                [*git, *command.split()], text=True
            ).strip()
        sys.path.append(folder)
        from scaling import scaling

        first = client.run(scaling).wait()
        second = client.run(scaling, {"factor": 0}).wait(check=False)
    assert (first.parameters, first.tags, first.model.info["commit"]) == (
        {"factor": 2},
        [],
        commit,
    )
    table = client.experiments("scaling")
    assert list(table.index) == [second.id, first.id] and list(
        table["params.factor"]
    ) == [0, 2]
    assert list(table.loc[first.id, ["commit", "models", "metrics.loss"]]) == [
        commit,
        ["scale/1"],
        0.5,
    ]
    assert list(client.experiments("scaling", limit=1).filter(like="params.")) == [
        "params.factor"
    ]
    assert client.experiments("nothing").empty
    model = client.model("scale").load(allow_pickle=True)
    assert model.factor == 2
    assert list(score_locally(model, pd.DataFrame({"x": [4.0]}))["predict_result"]) == [
        8
    ]


@operator
def divide(n: int = 0) -> dict:
    return {"share": 1 / n}


def errors():
    line = divide.__wrapped__.__code__.co_firstlineno + 2
    with pytest.raises(
        RunFailed, match=rf"python_sdk.py, line {line} .*ZeroDivisionError"
    ) as caught:
        client.run(dag(name="division")(lambda: divide())).wait()
    assert f'python_sdk.py", line {line}, in divide' in caught.value.traceback
    assert "On the worker" in str(caught.value)

    data = client.upload(pd.DataFrame({"x": [1, 2]}))
    with pytest.raises(RunFailed, match="nope") as caught:
        client.run(dag(name="refused")(lambda: ops.split(data, group="nope"))).wait()
    assert "Traceback" in caught.value.traceback and "Traceback" not in str(
        caught.value
    )

    @dag
    def misspelt():
        ops.split(ops.read_file(dataset=1), tset=0.2)

    line = misspelt.function.__code__.co_firstlineno + 2
    with pytest.raises(ApiError, match=rf"python_sdk.py, line {line}: .*tset.*test"):
        client.run(misspelt)
    with pytest.raises(ApiError, match="celeriac login"):
        Client(token="wrong").runs()


types()
predictions()
experiments()
errors()
