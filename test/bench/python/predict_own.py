"""The model `own` of the predict benchmark. Celeriac runs this file as a step, and the peers import it."""

from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import FunctionTransformer, StandardScaler


def add_ratio(rows):
    return rows.assign(ratio=rows["x1"] / (1 + rows["x3"]))


def train(rows):
    pipeline = make_pipeline(
        FunctionTransformer(add_ratio), StandardScaler(), LogisticRegression()
    )
    return pipeline.fit(rows.drop(columns="label"), rows["label"])
