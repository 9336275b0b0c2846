import datetime as dt
import json
import os
import re
import threading
from decimal import Decimal
from pathlib import Path

import numpy as np
import numpy.typing as npt
import pandas as pd
import polars as pl
import pytest

from celeriac import CeleriacError, DagError, Dataset, Model, Object, RunFailed, dag, item, operator, ops
from celeriac.artifacts.tables import TableArtifact
from celeriac.dataframes import frame_notes
from celeriac.dataframes.containers import build_container, find_container, pack_container
from celeriac.errors import ArtifactNotFound, InvalidInput, InvalidParams
from celeriac.storage import uris
from celeriac.storage.folders import Limits, Unstorable, list_entries

NUMBERS = ["?", "i1", "u8", ">i4", "f2", "f4", "f8", "g", "c16"]
OTHERS = ["U3", "T", "S2", "O", "M8[D]", "M8[s]", "M8[ns]", "M8[M]", "m8[s]", "m8[D]", "i2,(2,)f4,U2", "i1,i1"]
SHAPES = [(), (0,), (0, 2), (2, 0), (0, 2, 2), (3,), (3, 1), (2, 3), (2, 1, 3)]


def store_and_read(workspace, value):
    table, notes = pack_container(value, "table", [], is_pandas=False)
    stored = TableArtifact(workspace.table(table, **frame_notes.write_notes(workspace.uri, notes))["uri"])
    notes = frame_notes.read_notes(workspace.uri, stored.sidecar) | {"is_pandas": True}
    return build_container(stored.read(), notes, find_container(notes))


def run_code(workspace, body, output, *wired, head="", **params):
    code = f"import os, pathlib, threading, numpy as np\n{head}\ndef run(inputs, params):\n    {body}\n"
    ports = [{"name": "given", "type": each["type"]} for each in wired]
    params = {"code": code, "inputs": ports, "outputs": [{"name": "made", "type": output}], **params}
    return workspace.run("algo_local_python", params, *wired)


def describe_array(array):
    return array.dtype, array.shape, np.isfortran(array), array.flags.writeable, repr(array.tolist())


@pytest.mark.parametrize("dtype", NUMBERS + OTHERS)
def test_an_array_of_any_shape_arrives_as_it_left(workspace, dtype):
    for at, shape in enumerate(SHAPES):
        array = np.arange(int(np.prod(shape))).reshape(shape).astype(dtype, "CF"[at % 2])
        assert describe_array(store_and_read(workspace, array)) == describe_array(array)


@pytest.mark.parametrize(
    "array",
    [
        np.array([[np.nan, -0.0], [np.inf, 1]], "f4"),
        np.array(["NaT", "2024-01-01"], "M8[D]"),
        np.array([1, "a", None, np.nan, [2]], object),
        np.array([np.arange(2), np.arange(3)], object),
        np.array([2**64 - 1], "u8"),
        np.arange(6_000.0).reshape(2, -1),
        np.arange(20)[::-3],
        np.zeros(2, np.dtype([("a", "i1"), ("b", [("c", "f8")]), ("d", "O")], align=True)),
    ],
)
def test_an_unusual_array_arrives_as_it_left(workspace, array):
    assert describe_array(store_and_read(workspace, array)) == describe_array(array)


@pytest.mark.parametrize(
    "series",
    [
        pd.Series([1.5, None], [7, 3]),
        pd.Series([1, 2], name="table"),
        pd.Series([], dtype=object),
        pd.Series([1, 2], pd.Index(["a", "b"], name="k"), "Int8", "k"),
        pd.Series(["a", 1], pd.date_range("2024-01-01", periods=2), name=("x", 1)),
        pd.DataFrame({"a": [1, 1], "b": ["x", "y"]}).groupby(["a", "b"]).size(),
        pd.cut(pd.Series([1, 9], name=0), 2),
        pd.Series(1, np.random.default_rng(0).permutation(20_000) - 5),
    ],
)
def test_a_series_arrives_as_it_left(workspace, series):
    pd.testing.assert_series_equal(store_and_read(workspace, series), series, check_index_type=True)


@pytest.mark.parametrize(
    ("cells", "dtype"),
    [
        ([1.0, np.nan], pl.Float32),
        ([2**100], pl.Int128),
        ([2**63 - 1], pl.Int64),
        (["b"], pl.Enum(["c", "b"])),
        ([["b"]], pl.List(pl.Categorical)),
        ([[1.0, np.nan]], pl.Array(pl.Float64, 2)),
        ([{"a": "x", "b": None}], None),
        ([dt.datetime(2024, 1, 1)], pl.Datetime("ns", "Europe/Berlin")),
        *(([cell], None) for cell in ("", b"\0", None, [], dt.time(1), dt.timedelta(1), Decimal("1.50"))),
    ],
)
def test_polars_arrives_as_it_left(workspace, cells, dtype):
    series = pl.Series([*cells, None], dtype=dtype)
    for value in (series, series.to_frame("*a"), series.to_frame("a").clear().lazy()):
        found = store_and_read(workspace, value)
        assert type(found) is type(value)
        ours, theirs = (v.to_frame() if isinstance(v, pl.Series) else v.lazy().collect() for v in (found, value))
        assert (ours.schema, repr(ours.rows())) == (theirs.schema, repr(theirs.rows()))


def test_tabular_values_feed_built_in_operators_and_come_from_them():
    @operator
    def stack(y: pd.Series, x: npt.NDArray[np.float64], rows: pl.LazyFrame) -> np.ndarray:
        return np.column_stack([x, y, rows.collect()["a"]])

    @dag
    def mixed(rows: Dataset = 7):
        ops.filter(stack(ops.select_columns(rows, include=["b"]), rows, rows), expression="x0 > 1")

    run = mixed.test(inputs={7: pd.DataFrame({"a": [1, 2], "b": [0.5, 1.5]})})
    assert run.output("filter").to_numpy().tolist() == [[2, 1.5, 1.5, 2]]
    assert run.output("filter").to_polars().columns == ["x0", "x1", "x2", "x3"]
    assert not run.warnings


def test_the_arrays_of_items_are_appended(workspace):
    body = "return [np.arange(12).reshape(shape).astype(dtype) for dtype, shape in params['kinds']]"
    dtypes = ["?", "u8", "f2", ">f8", "c8", "U3", "S2", "M8[M]", "m8[s]", "O", "i2,f4"]
    kinds = [[dtype, shape] for dtype in dtypes for shape in ([12, 1], [4, 1, 3])]
    made = run_code(workspace, body, "", outputs=[f"a{at}" for at in range(len(kinds))], params={"kinds": kinds})
    items = [{"index": at, "outputs": made.raw["outputs"]} for at in range(2)]
    (workspace.root / "runs/list").write_text(json.dumps({"ports": [*range(len(kinds))], "items": items}))
    both = workspace.run("algo_local_collect", {"list_uri": "runs/list"})
    for port, (dtype, shape) in enumerate(kinds):
        found = build_container(both.table(port), frame_notes.read_shared_notes(both.sidecar(port)), "numpy")
        assert describe_array(found) == describe_array(np.vstack([np.arange(12).reshape(shape)] * 2).astype(dtype))


def test_a_series_needs_one_column(workspace):
    with pytest.raises(InvalidInput, match=r'"y", a Series needs one column, but the table has 2 \(a, b\)'):
        run_code(
            workspace, "pass", "Table", workspace.table({"a": [1], "b": [2]}), inputs=[{"name": "y", "as": "series"}]
        )


@pytest.mark.parametrize(
    ("body", "output", "message"),
    [
        ("return [threading.Lock()]", "Object", "pickling a list failed"),
        ("return np.array([object()])", "Table", "declare the port as an Object"),
        ("return np.ma.array([1])", "Table", "more than its cells"),
        ("return threading.Lock()", "Table", "declare the port as an Object"),
        ("return 5", "Files", "return the pathlib.Path"),
        ("return 'gone'", "Files", "'gone' does not exist"),
        ("os.mkdir('d'); os.symlink('..', 'd/up'); return 'd'", "Files", "'d/up' is a link that leaves the folder"),
        ("os.mkdir('d'); os.symlink('.', 'd/loop'); return 'd'", "Files", "a folder that contains it"),
        ("os.mkfifo('f'); return 'f'", "Files", "is a pipe"),
        ("open('f', 'w').close(); os.truncate('f', 51 << 30); return 'f'", "Files", "larger than 50 GiB"),
    ],
)
def test_an_output_that_cannot_be_stored_names_the_line(workspace, body, output, message):
    with pytest.raises(InvalidParams, match=f"^<code>, line 4: .*{re.escape(message)}"):
        run_code(workspace, body, output)


def test_a_local_test_names_the_line_in_the_users_file():
    @operator
    def lock() -> Object:
        return threading.Lock()

    with pytest.raises(RunFailed, match=rf"test_ports.py, line {lock.function.__code__.co_firstlineno + 2}: the out"):
        dag(lambda: lock()).test()


def test_a_folder_may_hold_as_many_files_as_the_limit_and_links_within_itself(tmp_path):
    (tmp_path / "a").write_text("abc")
    (tmp_path / "b").symlink_to("a")
    assert [each.size for each in list_entries(tmp_path, Limits(2, 6))] == [None, 3, 3]
    with pytest.raises(Unstorable, match="more than 1 files"):
        list_entries(tmp_path, Limits(files=1))


def test_a_reader_gets_its_own_copy_of_a_file_and_notices_damage(workspace):
    made = run_code(workspace, "pathlib.Path('a').write_text('1'); return 'a'", "Files").out()
    change = "n = int(inputs[0].read_text()); inputs[0].write_text('2'); return {'n': n}"
    assert [run_code(workspace, change, "Report", made).metrics["n"] for _ in range(2)] == [1, 1]
    (uris.to_path(made["uri"]) / "content").write_text("3")
    with pytest.raises(ArtifactNotFound, match="damaged"):
        run_code(workspace, change, "Report", made)


def test_an_object_brings_its_class_unless_the_reader_has_the_same(workspace):
    head = "class Scale:\n    def apply(self, x): return x * {}"
    made = run_code(workspace, "return Scale()", "Object", head=head.format(2)).out()
    body = "return {'y': inputs[0].apply(1), 'is_own': type(inputs[0]) is globals().get('Scale')}"
    for own, is_own in (("", 0), (head.format(2), 1), (head.format(3), 0)):
        assert run_code(workspace, body, "Report", made, head=own).metrics == {"y": 2, "is_own": is_own}


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [(np.__version__, "0.1", "made with numpy 0.1"), ('"requirements":[]', '"requirements":["x"]', "same requirem")],
)
def test_an_object_from_another_environment_is_refused(workspace, old, new, message):
    made = run_code(workspace, "return np.ma.array([1])", "Object").out()
    sidecar = uris.to_path(made["uri"]) / "sidecar.json"
    sidecar.write_text(sidecar.read_text().replace(old, new))
    with pytest.raises(InvalidInput, match=message):
        run_code(workspace, "return {}", "Report", made)


@pytest.mark.parametrize("state", ["CODES", "Coder.codes"])
def test_an_object_keeps_the_globals_and_class_attributes_that_were_filled(workspace, state):
    head = "CODES = {0: 0}\nclass Coder:\n    codes = np.zeros(1)\n    def code(self): return look_up()\n"
    head += f"def look_up(): return {state}[0]"
    made = run_code(workspace, f"{state}[0] = 7; return Coder()", "Object", head=head).out()
    assert run_code(workspace, "return {'n': inputs[0].code()}", "Report", made, head=head).metrics == {"n": 7}


def test_an_object_is_an_instance_of_the_readers_dataclass_enum_or_estimator(workspace):
    head = "import dataclasses, enum, sklearn.base as base\nclass Unit(enum.Enum): M = 1\n"
    head += "@dataclasses.dataclass\nclass Size: unit: Unit = Unit.M\n"
    head += "class Own(base.TransformerMixin, base.BaseEstimator):\n    def transform(self, X, k=1): return np.log(X)"
    made = run_code(workspace, "return Size(), Own()", "Object", head=head).out()
    body = "return {'a': inputs[0][0] == Size(), 'b': isinstance(inputs[0][1], Own)}"
    assert run_code(workspace, body, "Report", made, head=head).metrics == {"a": 1, "b": 1}


def test_a_password_that_is_a_word_leaves_a_file_and_an_object_alone(workspace, monkeypatch):
    monkeypatch.setenv("CELERIAC_CONNECTION_SHOP", "postgresql://reader:analytics@127.0.0.1/shop")
    body = "pathlib.Path('analytics').write_text('web analytics team'); return 'analytics'"
    assert "warnings" not in run_code(workspace, body, "Files", connections=["shop"]).raw
    run_code(workspace, "return 'web analytics team'", "Object", connections=["shop"])


def test_every_port_type_passes_between_steps_with_requirements(workspace, wheels):
    ports = [{"name": kind, "type": kind} for kind in ("Table", "Files", "Object")]
    own = {"requirements": ["rates==2.0", "polars"], "head": "import rates, polars as pl\nclass Rate: pass"}
    body = "pathlib.Path('a').write_text('3'); return pl.LazyFrame({'x': [rates.RATE]}), 'a', Rate()"
    made = run_code(workspace, body, "", outputs=ports, **own)
    body = "return {'n': inputs[0][0] * int(inputs[1].read_text()) * isinstance(inputs[2], Rate)}"
    ports[0]["as"] = "numpy"
    assert run_code(workspace, body, "Report", *map(made.out, range(3)), inputs=ports, **own).metrics == {"n": 6}
    with pytest.raises(InvalidParams, match=r"line 5: .*pickling"):
        run_code(workspace, "return threading.Lock()", "Object", **own)


def test_a_secret_is_masked_in_files_and_refused_in_an_object(workspace, monkeypatch):
    monkeypatch.setenv("SHOP_TOKEN", secret := f"k9-{os.urandom(12).hex()}")
    body = "s = os.environ['SHOP_TOKEN']; os.mkdir('d'); pathlib.Path('d', s).write_text(s); return 'd'"
    assert [each["code"] for each in run_code(workspace, body, "Files").raw["warnings"]] == ["value_masked"]
    with pytest.raises(InvalidParams, match=r"line 4: .*holds a secret"):
        run_code(workspace, "return {'key': os.environ['SHOP_TOKEN']}", "Object")
    assert not [path for path in workspace.root.rglob("*") if path.is_file() and secret.encode() in path.read_bytes()]


def test_a_local_test_takes_stand_ins_for_every_port_and_never_unpickles_unasked(tmp_path, monkeypatch):
    @operator
    def fetch() -> tuple[Path, Object[dict], np.ndarray]: ...

    @operator
    def add(path: Path, extra: Object[dict], array: np.ndarray, more: int, unused: Object[set] | None = None) -> dict:
        return {"sum": int((path / "n").read_text()) + extra["n"] + array.sum() + more}

    @dag
    def added():
        add(*fetch(), item).for_each([0, 1])

    monkeypatch.chdir(tmp_path)
    Path("given").mkdir()
    Path("given/n").write_text("1")
    run = added.test(inputs={"fetch": (Path("given"), {"n": 2}, np.eye(3))})
    assert run.values("add")["sum"] == [6, 7]
    assert (run.output("fetch").download("copy") / "n").read_text() == "1"
    with pytest.raises(CeleriacError, match="not empty"):
        run.output("fetch").download("copy")
    with pytest.raises(CeleriacError, match="allow_pickle=True"):
        run.output("fetch", 1).load()
    with pytest.warns(UserWarning, match="rows.csv is written as Parquet"):
        run.output("fetch", 2).download("rows.csv")


def test_a_local_test_refuses_an_object_between_other_requirements():
    @operator(requirements=["numpy"])
    def give() -> Object[tuple]:
        return 1, 2

    @operator
    def take(pair: Object[tuple]) -> None: ...

    with pytest.raises(CeleriacError, match="same requirements"):
        dag(lambda: take(give())).test()


def test_a_local_test_says_to_install_a_requirement_that_is_listed():
    @operator(requirements=["absent-library==1.0"])
    def use() -> None:
        import absent_library  # noqa: F401

    with pytest.raises(RunFailed, match=r"install absent-library==1\.0") as failed:
        dag(lambda: use()).test()
    assert "to requirements" not in str(failed.value)


class Doubler:
    def predict(self, rows):
        return rows["x"] * 2.0


def return_any_tuple() -> tuple: ...
def return_open_tuple() -> tuple[pd.DataFrame, ...]: ...
def take_estimator(model: Doubler) -> None: ...


@pytest.mark.parametrize(
    ("function", "advice"),
    [(return_any_tuple, "each output"), (return_open_tuple, "each output"), (take_estimator, "celeriac.Model")],
)
def test_a_refused_hint_names_the_one_to_write(function, advice):
    with pytest.raises(DagError, match=advice):
        dag(name="hinted")(lambda: operator(function)()).compile()


def test_a_model_output_loads_as_its_object_after_consent():
    @operator
    def fit() -> Model:
        return Model.from_object(Doubler(), sample=pd.DataFrame({"x": [1.0, 2.0]}))

    @operator
    def unwrap(model: Model) -> Object[Doubler]:
        return model.unwrap()

    run = dag(name="unwrapped")(lambda: unwrap(fit())).test()
    with pytest.raises(CeleriacError, match="allow_pickle=True"):
        run.output("fit").load()
    assert run.output("fit").load(allow_pickle=True).predict({"x": 2}) == 4
    assert run.output("unwrap").load(allow_pickle=True).predict({"x": 2}) == 4
