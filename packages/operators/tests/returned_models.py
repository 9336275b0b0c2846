"""Rows and training code for the tests of models that a Python step returns."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pyarrow as pa

STEP, MODEL = "algo_local_python", {"name": "model", "type": "Model"}
PRELUDE = """
import threading
import numpy as np
import pandas as pd
from celeriac import Model
from sklearn.cluster import KMeans
from sklearn.compose import make_column_transformer
from sklearn.feature_extraction import DictVectorizer
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.model_selection import FixedThresholdClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import FunctionTransformer, OneHotEncoder
from sklearn.svm import LinearSVC

NUMBERS, LEARNT = ["visits", "amount"], {}

def double(rows):
    return rows * 2

def recall(rows):
    return rows.amount * LEARNT.get("factor", 1)

class Own:
    def __init__(self, predict, **more):
        vars(self).update(more, predict=predict)
"""
RETURN_LINE = PRELUDE.count("\n") + 2


def make_rows(seed, count=120):
    random = np.random.default_rng(seed)
    amount, visits = random.uniform(1, 100, count), random.integers(1, 9, count)
    is_late = amount / visits + random.normal(0, 5, count) > 12
    columns = {"amount": amount, "visits": visits, "city": random.choice(["Bonn", "Graz", "Bern"], count)}
    notes = [f"{'slow' if late else 'quick'} parcel {n}0" for late, n in zip(is_late, visits, strict=True)]
    return pd.DataFrame(columns).assign(note=notes, y=np.where(is_late, "late", "fine"), cost=amount * 2 + visits)


ROWS, NEW = make_rows(1), make_rows(2)


def store(workspace, frame):
    return workspace.table(pa.Table.from_pandas(frame, preserve_index=False))


def write_code(expression, names="rows"):
    return f"{PRELUDE}def train({names}):\n    return {expression}\n"


def train(workspace, expression, table=None, **params):
    params = {"code": write_code(expression), "function": "train", "inputs": ["rows"], "outputs": [MODEL], **params}
    return workspace.run(STEP, params, table or store(workspace, ROWS))


def list_warnings(result):
    return [each["code"] for each in result.raw.get("warnings", [])]


def deploy(workspace, trained, **params):
    return workspace.run("algo_local_model_deploy", {"sample_rows": 5, **params}, trained.out())
