"""A lag looks only at earlier labels. Anything else that a window or a group makes of the label is a leak."""

import pyarrow as pa
import pytest

from celeriac.python_operator.learnt_columns import describe_learning

TABLE = pa.table({"hour": [1], "y": [2]})
LAGS = [
    "rows.groupby('hour')['y'].transform(lambda s: s.shift(1).rolling(3).mean())",
    "rows.groupby('hour')['y'].transform(lambda s: s.rolling(3).mean().shift())",
    "rows.groupby('hour').y.apply(lambda s: s.shift(periods=n).expanding().mean()).reset_index(drop=True)",
    "rows.groupby('hour').apply(lambda g: g['y'].shift(2).ewm(span=3).mean())",
    "rows.groupby('hour')['y'].transform(earlier)",
    "rows.groupby('hour')['y'].transform('shift', 2)",
    "rows.groupby('hour')['y'].shift(1).diff()",
    "rows.groupby('hour')['y'].rolling(3, closed='left').mean()",
    "rows['y'].shift(1).rolling(3).mean()",
    "rows.with_columns(pl.col('y').shift(1).rolling_mean(3).over('hour'))",
    "0; means = rows['y'].rolling(3).mean(); rows['b'] = means.shift(1)",
    "0; rows['y'] = rows.groupby('hour')['y'].shift(-1)",
]
LEAKS = [
    "rows.groupby('hour')['y'].transform(lambda s: s.rolling(3).mean())",
    "rows.groupby('hour')['y'].transform(lambda s: s.shift(-1).rolling(3).mean())",
    "rows.groupby('hour')['y'].transform(lambda s: s - s.shift(1))",
    "rows.groupby('hour')['y'].transform(lambda s: s.shift(1).fillna(s.mean()))",
    "rows.groupby('hour')['y'].transform(endless)",
    "rows.groupby('hour')['y'].transform('shift', -1)",
    "rows.groupby('hour')['y'].shift(0)",
    "rows.groupby('hour')['y'].shift(periods=-n)",
    "rows.groupby('hour')['y'].diff()",
    "rows['y'].rolling(3).mean()",
    "rows['y'].shift(-1)",
    "rows.with_columns(pl.col('y').mean().over('hour'))",
    "0; means = rows['y'].rolling(3).mean(); rows['b'] = means - means.shift(1)",
]


@pytest.mark.parametrize("expression", LAGS + LEAKS)
def test_only_a_leak_learns_from_the_label(expression):
    helpers = "def earlier(s):\n    return s.shift(1).cumsum()\ndef endless(s):\n    return s.pipe(endless)\n"
    code = f"{helpers}def run(rows):\n    rows['a'] = {expression}\n    return rows"
    source = {"code": code, "files": {}, "params": {}, "function": None}
    learnt = describe_learning(source, TABLE, TABLE.append_column("a", [[0]])).get("columns", [])
    assert ("y" in learnt) == (expression in LEAKS)
