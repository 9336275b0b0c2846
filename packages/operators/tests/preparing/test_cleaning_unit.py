"""The operators that clean a column without SQL."""

import datetime

import pyarrow as pa
import pytest

from celeriac.artifacts.transforms import read_transform
from celeriac.errors import InvalidInput, InvalidParams

NAME = 'it\'s "名".x'
DAYS = [datetime.date(2026, 1, day) for day in (1, 2)]


def replace(*pairs):
    return "replace_values", {"column": NAME, "replacements": [{"from": old, "to": new} for old, new in pairs]}


def flag(op, value, **more):
    return "flag_rows", {"column": NAME, "op": op, "value": value, "name": "flag", **more}


def split(separator, *names):
    return "split_column", {"column": NAME, "separator": separator, "into": list(names)}


@pytest.mark.parametrize(
    ("step", "cells", "expected"),
    [
        (
            replace(("a", "b"), ("b", "a"), ("?", None)),
            ["a", "b", "ab", "?", None],
            {NAME: ["b", "a", "ab", None, None]},
        ),
        (replace(("') --\\", "o'\xa0k")), ["') --\\", "x"], {NAME: ["o'\xa0k", "x"]}),
        (replace((-1, None), (2, 2.5)), [-1, 2, 3], {NAME: [None, 2.5, 3]}),
        (replace((1, "one"), (2, 20)), [1, 2, 3], {NAME: ["one", "20", "3"]}),
        (replace((str(2**60 + 1), 0)), [2**60, 2**60 + 1], {NAME: [2**60, 0]}),
        (replace((1, str(2**60 + 1))), [1, 2], {NAME: [2**60 + 1, 2]}),
        (replace((0.1, 7)), pa.array([0.1, 0.5], pa.float32()), {NAME: [7, 0.5]}),
        (replace((True, "paid")), [True, False], {NAME: ["paid", "false"]}),
        (replace(("2026-01-01", "2026-01-02")), DAYS, {NAME: [DAYS[1]] * 2}),
        (("trim_text", {}), ["\t a b\xa0\u3000\n", " ", None], {NAME: ["a b", None, None]}),
        (("trim_text", {"case": "upper"}), pa.array([" é1"]).dictionary_encode(), {NAME: ["É1"]}),
        (split(".", "a", "b"), ["x. y.\nz", "x", None], {"a": ["x", "x", None], "b": ["y.\nz", None, None]}),
        (split("'|", "a", "b", "c"), ["1'|'|3"], {"a": ["1"], "b": [None], "c": ["3"]}),
        (split(" ", "a", "b", "c"), [" x  y z w"], {"a": ["x"], "b": ["y"], "c": ["z w"]}),
        (flag(">", 15), [15, 16, None], {"flag": [0, 1, None]}),
        (flag("<=", -0.5, if_true="early"), [-1, 0], {"flag": ["early", "0"]}),
        (flag("contains", "%"), ["5%", "5"], {"flag": [1, 0]}),
        (flag(">=", "2026-01-01T20:00:00-04:00"), DAYS, {"flag": [0, 1]}),
    ],
)
def test_a_served_row_is_cleaned_like_the_table(workspace, step, cells, expected):
    table = pa.table({NAME: cells})
    result = workspace.run(f"algo_local_{step[0]}", step[1], workspace.table({NAME: cells}))
    assert result.table().to_pydict() == table.to_pydict() | expected
    served = read_transform(result.out(1)["uri"]).apply(table[:1], serving=True)
    assert served.to_pydict() == result.table()[:1].to_pydict()


@pytest.mark.parametrize(
    ("step", "cells", "message"),
    [
        (replace(("a", "b"), ("a", "c")), ["a"], "twice"),
        (replace((7, "b")), ["007"], "put it in quotes"),
        (flag(">", "soon"), [1], "cannot be compared with 'soon'"),
        (flag("> 0 OR 1 =", 1), [1], "op"),
        (flag(">", "1 OR true"), [1], "cannot be compared"),
        (replace((1, ["a"])), [1], "replacements"),
        (("trim_text", {"case": "length"}), ["a"], "case"),
        (flag("contains", "1"), [1], "not text"),
        (flag(">", 1, name=NAME), [1], "already has a column"),
        (split(",", NAME, "b"), ["a"], "already has a column"),
        (split(",", "a", "b"), [1], "not text"),
        (("trim_text", {"columns": ["other"]}), ["a"], "other"),
    ],
)
def test_a_setting_that_does_not_fit_the_column_is_refused(workspace, step, cells, message):
    with pytest.raises((InvalidInput, InvalidParams), match=message):
        workspace.run(f"algo_local_{step[0]}", step[1], workspace.table({NAME: cells}))


@pytest.mark.parametrize("text", ["' || 'x", '" || "x', "é\\'\xa0/* $$", "$1 ?;--\n\u3000.*\\", "\u2019{0}%s"])
def test_names_and_values_never_become_sql(workspace, text):
    def run(name, cell, /, **params):
        return workspace.run(f"algo_local_{name}", params, workspace.table({text: [cell]})).table().to_pylist()[0]

    assert run("replace_values", text, column=text, replacements=[{"from": text, "to": text * 2}]) == {text: text * 2}
    assert run("flag_rows", text, column=text, op="=", value=text, name="a", if_true=text)["a"] == text
    assert run("split_column", f"1{text}2", column=text, separator=text, into=["a", text * 2])[text * 2] == "2"
    assert run("trim_text", f" {text} ") == {text: text}
