"""The shortcuts for small requests give the results of the general code."""

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
from scipy.sparse import csr_matrix
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import Pipeline
from sklearn.preprocessing import FunctionTransformer

from celeriac.dataframes.frames import to_frame
from celeriac.imported.objects.calling import ask_frame

ROWS = pd.DataFrame({"a": [1.0, 2.0, 3.0, 4.0], "b": [0.5, 0.1, 0.9, 0.3]})


class Overwriting(LogisticRegression):
    def predict(self, rows):
        labels = super().predict(rows)
        rows *= 0
        return labels


class Inverted(Pipeline):
    def predict(self, rows):
        return 1 - super().predict(rows)


@pytest.mark.parametrize(
    ("kind", "convert", "runs"),
    [
        (Pipeline, pd.DataFrame.copy, 2),
        (Pipeline, np.array, 1),
        (Pipeline, csr_matrix, 1),
        (Pipeline, lambda rows: rows.to_numpy().tolist(), 2),
        (Inverted, np.array, 2),
    ],
)
def test_a_plain_pipeline_transforms_once_and_gives_its_own_answers(kind, convert, runs):
    calls = []
    counted = FunctionTransformer(lambda rows: calls.append(1) or convert(rows))
    model = kind([("none", "passthrough"), ("counted", counted), ("last", Overwriting())]).fit(ROWS, [0, 0, 1, 1])
    expected = model.predict(ROWS).tolist(), model.predict_proba(ROWS).tolist()
    calls.clear()
    assert ask_frame(model, "frame", ROWS) == expected
    assert len(calls) == runs


def test_predict_cannot_change_the_lists_that_predict_proba_gets():
    class Popping(LogisticRegression):
        def decision_function(self, rows):
            return np.array([cell.pop() for cell in rows.a])

    listed = FunctionTransformer(lambda rows: rows.assign(a=[[-value, value] for value in rows.a]))
    model = Pipeline([("listed", listed), ("last", Popping().fit(ROWS, [0, 0, 1, 1]))])
    assert ask_frame(model, "frame", ROWS).probabilities == model.predict_proba(ROWS).tolist()


def test_a_few_floats_become_the_frame_that_arrow_makes():
    table = pa.table({"a": pa.chunked_array([[1.5], [None]], pa.float64()), "b": [np.inf, -0.0]})
    changed = to_frame(table)
    changed.iloc[0, 0], changed.columns.name = 7, "changed"
    pd.testing.assert_frame_equal(to_frame(table), table.to_pandas(), check_index_type=True, check_column_type=True)
