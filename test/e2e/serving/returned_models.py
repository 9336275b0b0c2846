"""Compares served models with the objects that the same training gives in plain Python. Each check runs by its name."""

import os
import re
import runpy
import subprocess
import sys
from pathlib import Path

import pandas as pd
import pytest
from sklearn.feature_extraction import DictVectorizer
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.linear_model import Ridge
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import FunctionTransformer

from celeriac import ApiError, CeleriacError, Client
from celeriac.environments import prepare

ROOT = Path(__file__).parents[3]
EXAMPLES = ROOT / "examples" / "own-training"
sys.path.insert(0, str(EXAMPLES))
client = Client()


def assert_same(served, own, rows):
    assert list(map(str, served["predict_result"])) == list(map(str, own.predict(rows)))
    assert served.filter(like="predict_probability_").to_numpy() == pytest.approx(
        own.predict_proba(rows), abs=1e-9
    )


def text(folder):
    from text_classifier import make_tickets, ticket_routing, train

    run = client.run(ticket_routing).wait()
    own, new = train(run.output("split").to_pandas()), make_tickets(50, seed=2)
    assert_same(client.model("ticket-router@champion").predict(new), own, new["text"])
    assert run.model.info["serving_check"]["findings"] == []
    new.assign(own=own.predict(new["text"])).to_csv(
        Path(folder, "tickets.csv"), index=False
    )
    assert (
        ticket_routing.test().metrics["evaluate"]["accuracy"]
        == run.metrics["evaluate"]["accuracy"]
    )


def double(numbers):
    return numbers * 2


class Tariff:
    def predict(self, rows):
        assert (rows["x"] > 0).all(), "x must be positive"
        return double(rows["x"]) + rows["review"].str.len()


def registered(_):
    from text_classifier import normalize

    rows, y = (
        pd.DataFrame(
            {"review": ["good film", "bad film 2", "fine"], "x": [1.0, 2.0, 3.0]}
        ),
        [1, 0, 1],
    )
    for name, first, taken in (
        ("words", TfidfVectorizer(preprocessor=normalize), rows["review"]),
        ("dicts", DictVectorizer(), rows.to_dict("records")),
        (
            "doubled",
            make_pipeline(
                FunctionTransformer(double), FunctionTransformer(lambda x: x + 1)
            ),
            rows[["x"]],
        ),
        ("tariff", None, rows),
    ):
        own = Tariff() if first is None else make_pipeline(first, Ridge()).fit(taken, y)
        model = client.register_model(name, own, sample=rows)
        assert model.predict(rows)["predict_result"].tolist() == pytest.approx(
            list(own.predict(taken))
        )
    with pytest.raises(
        ApiError,
        match=r"(?s)cannot score the rows.*returned_models.py, line \d+.*must be positive",
    ):
        model.predict({"review": "fine", "x": -1})


def secret(_):
    own, rows = Tariff(), pd.DataFrame({"review": ["fine"], "x": [1.0]})
    own.key = os.environ["TARIFF_API_KEY"] = "q8Zr4Lw1Xv7Tn3Ks9Hd2"
    with pytest.raises(CeleriacError, match="holds the value of TARIFF_API_KEY"):
        client.register_model("tariff", own, sample=rows)


def guide(folder):
    section = (
        (ROOT / "docs" / "guide" / "own-training.md").read_text().split("\n## ")[1]
    )
    script = Path(folder, "guide.py")
    script.write_text("\n".join(re.findall(r"(?ms)^```python\n(.*?)^```$", section)))
    subprocess.run([sys.executable, script], check=True)


def catboost(folder):
    """The example runs without CatBoost, and the comparison in an environment that has it."""
    example = runpy.run_path(str(EXAMPLES / "tuned_catboost.py"), run_name="__main__")
    example["run"].output("split").to_pandas().to_parquet(
        Path(folder, "training.parquet")
    )
    environment = prepare(example["REQUIREMENTS"])
    subprocess.run(
        [environment.folder / "bin" / "python", __file__, "compare_catboost", folder],
        check=True,
    )


def compare_catboost(folder):
    from tuned_catboost import make_customers, train

    own, _ = train(pd.read_parquet(Path(folder, "training.parquet")))
    new = make_customers(200, seed=2).drop(columns="churned")
    assert_same(client.model("tuned-churn@champion").predict(new), own, new)
    assert_same(
        client.register_model("by-hand", own, sample=new).predict(new), own, new
    )


if __name__ == "__main__":
    globals()[sys.argv[1]](sys.argv[2])
