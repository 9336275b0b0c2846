import collections
import dataclasses
import datetime as dt
import pathlib
from zoneinfo import ZoneInfo

import numpy as np
import pandas as pd
import pytest

from celeriac.sdk.capture.constants import CannotTravel, write_constant

BERLIN = ZoneInfo("Europe/Berlin")


class Cents(collections.namedtuple("Cents", "amount")):
    def __new__(cls, euros):
        return super().__new__(cls, euros * 100)


@dataclasses.dataclass
class Limit:
    rows: int


@dataclasses.dataclass
class Doubled:
    rows: int

    def __init__(self, rows):
        self.rows = 2 * rows


def describe(value):
    facts = [getattr(value, name, None) for name in ("unit", "dtype", "fold", "tzinfo")]
    return type(value), repr(value), repr(facts)


@pytest.mark.parametrize(
    "value",
    [
        dt.time(9, 30, tzinfo=BERLIN),
        dt.time(2, 30, fold=1),
        dt.datetime(2024, 1, 1, tzinfo=dt.timezone(dt.timedelta(hours=1), "CET")),
        pathlib.PureWindowsPath("C:/data"),
        pathlib.PurePosixPath("data"),
        Cents(2),
        Limit(1),
        pd.Index([1, 2], name="id", dtype="int8"),
        pd.Index(["a"], dtype=object),
        pd.Index([], dtype="float32"),
        pd.Index([1, None], dtype="Int64"),
        pd.Index([(1, 2)], tupleize_cols=False),
        pd.Timestamp("2024-01-01").as_unit("ns"),
        pd.Timestamp("2024-10-27 02:30+01:00").tz_convert(BERLIN).as_unit("ms"),
        pd.Timedelta(-90, "s").as_unit("s"),
        np.float32(0.1),
    ],
    ids=repr,
)
def test_a_constant_arrives_as_it_is(value):
    names = {}

    def refer(target):
        names[name := f"name_{len(names)}"] = target
        return name

    assert describe(eval(write_constant(value, refer), names)) == describe(value)


def test_a_constant_that_would_change_is_refused():
    for value in (Doubled(1), np.ma.masked):
        with pytest.raises(CannotTravel):
            write_constant(value, lambda target: target.__name__)
