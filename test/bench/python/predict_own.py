"""The models `own` and `wrapped` of the predict benchmark. Celeriac runs this file as a step, and the peers import it."""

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


class Wrapped:
    """A class of the user's, whose two methods can share no work."""

    def __init__(self, pipeline):
        self.pipeline, self.classes_ = pipeline, pipeline.classes_
        self.feature_names_in_ = pipeline.feature_names_in_

    def predict(self, rows):
        return self.pipeline.predict(rows)

    def predict_proba(self, rows):
        return self.pipeline.predict_proba(rows)


def train_wrapped(rows):
    return Wrapped(train(rows))
