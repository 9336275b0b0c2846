"""Queries and the expression language."""

from __future__ import annotations

import datetime
import signal
from pathlib import Path
from typing import Any

import pandas as pd
import pyarrow as pa
import pytest

from celeriac.artifacts.transforms import read_transform
from celeriac.errors import Cancelled, InvalidInput, InvalidParams
from celeriac.runtime import limits
from celeriac.sql.engine import explained, shared
from celeriac.sql.evaluation import evaluate, input_types
from celeriac.sql.expression import FUNCTIONS, parse
from celeriac.sql.memory import query_memory_bytes
from credit_rows import assert_table, credit, stored
from workspace import Workspace

REFUSED = (InvalidInput, InvalidParams)
ROW = pa.table(
    {"n": pa.array([7], pa.int8()), "N": [1], "年 龄.x": [2.5], "s": [" Ab"], "d": [datetime.date(2024, 3, 1)]}
)


def value_of(text: str) -> Any:
    return evaluate(parse(text), ROW, input_types(parse(text), ROW))[0].as_py()


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("n * n * n / 2 -- a comment", 171.5),
        ('N + "年 龄.x" ^ 2', 7.25),
        ("-n * 0.1", -0.7),
        ("coalesce(n / 0 > 0, false) AND n IS NOT NULL", True),
        *((text, None) for text in ("n / 0", "n % 0", "ln(-n)", "sqrt(-n)", "try_cast(s AS INT)", "nullif(n, 7)")),
        ("LOWER(trim(s)) || n", "ab7"),
        ("if(s ILIKE '%ab' AND s NOT LIKE 'x' AND n NOT IN (1, 2), substring(s, 2, 1), 'no')", "A"),
        ("d - DATE '2024-02-01' + extract(month FROM d)", 32),
        ("d + INTERVAL 1 DAY", datetime.datetime(2024, 3, 2)),
        ("'constant'", "constant"),
    ],
)
def test_values(text: str, expected: Any) -> None:
    assert value_of(text) == expected


@pytest.mark.parametrize(
    ("text", "message"),
    [
        *((text, "not among the functions") for text in ("random()", "now()", "sum(n)", "current_date.year()")),
        *((text, "one value") for text in ("n, s", "n FROM t", "n s", "n WHERE true", "1 UNION SELECT 2")),
        *((text, "works on one row") for text in ("(SELECT 1)", "lag(n) OVER ()", "*", "$1")),
        *((text, "syntax error") for text in ("n +", "n;", "1) + (2")),
        ("1; SELECT 2", "only one SELECT"),
        ("current_date", "no column"),
        *((text, "double quotes, not in brackets") for text in ("[n]/[N]", "[unit price] * 2")),
        ("s & s", r"join texts with \|\|, and conditions with AND"),
        ("(n > 1) | (n < 9)", "with OR"),
        ("s + 'x'", r"join texts with \|\|"),
        ("=n + 1", "leave out the ="),
        ("sqr(n)", 'did you mean "sqrt"'),
        ('s = "Ab"', "single quotes"),
        ("a.b", 'double quotes: "a.b"'),
        ("n + N", "cannot tell the columns"),
        ("s + 1", "No function matches"),
        ("s::INT", "Could not convert string ' Ab'"),
        ("d::TIMESTAMP - d::TIMESTAMP", "date_diff"),
        pytest.param("n" + "+1" * 4000, "deep|depth", id="deep"),
    ],
)
def test_what_is_not_of_the_language_is_refused_in_one_line(text: str, message: str) -> None:
    with pytest.raises(REFUSED, match=message) as refusal:
        value_of(text)
    assert "\n" not in refusal.value.message


def test_the_guide_lists_every_function() -> None:
    guide = (Path(__file__).parents[4] / "docs" / "guide" / "preparing-data.md").read_text(encoding="utf-8")
    assert [names for names in FUNCTIONS.values() if f"`{names}`" not in guide] == []


def test_served_doubles_are_whole_again_whatever_rows_come_with_them() -> None:
    rows, types = pa.table({"n": [7.5, 7.0, None, 1.5]}), {"n": "int64"}
    assert evaluate(parse("n || 'x'"), rows, types).to_pylist() == ["7.5x", "7x", None, "1.5x"]
    assert evaluate(parse("n + 1"), rows, types).to_pylist() == [8.5, 8, None, 2.5]


def test_only_the_raw_columns_of_needed_expressions_are_asked_for(workspace: Workspace) -> None:
    made = {"owed": "bill - coalesce(paid, 0)", "age": "owed / age", "unused": "credit * 2"}
    params = {"expressions": [{"name": name, "expression": text} for name, text in made.items()]}
    transform = read_transform(workspace.run("algo_local_derive", params, stored(workspace, credit())).out(1)["uri"])
    needed = transform.requires({"age": {"dtype": "float64", "nullable": False}})
    assert {name: need["nullable"] for name, need in needed.items()} == {"bill": False, "paid": True, "age": False}
    assert transform.apply(pa.table({"bill": [6.0], "paid": [None], "age": [3.0]}), serving=True)["age"][0].as_py() == 2


def test_a_query_reads_the_wired_tables(workspace: Workspace) -> None:
    query = """WITH young AS (FROM t1 JOIN range(30) ON age = range)
        SELECT name, sum(bill) AS bill FROM young JOIN t3 USING (y) GROUP BY ALL ORDER BY name;"""
    names = workspace.table({"y": [0, 1], "name": ["a", "b"]})
    result = workspace.run("algo_local_sql", {"query": query}, stored(workspace, credit()), None, names)
    assert_table(result, credit().query("age < 30").groupby("y")[["bill"]].sum().assign(name=[*"ab"])[["name", "bill"]])


@pytest.mark.parametrize(
    ("query", "message"),
    [
        ("FROM '{file}'", "disabled by configuration|does not exist"),
        ("SELECT (FROM read_text('{file}') SELECT content)", "read_text is not allowed"),
        ("FROM query('SELECT 1')", "query is not allowed"),
        ("COPY t1 TO '{file}'", "only one SELECT"),
        ("SELECT 1; SET threads = 2", "only one SELECT"),
        ("LOAD '{file}'", "only one SELECT"),
        ('FROM "table"', "does not exist"),
        ("SELECT 1,\n2 +* FROM t1", "line 2"),
        ("SELECT INTERVAL 1 DAY AS span", '"span" is .* which a table cannot hold'),
    ],
)
def test_a_query_reaches_nothing_else(workspace: Workspace, query: str, message: str) -> None:
    file = workspace.root / "private.csv"
    file.write_text("a\n1\n")
    with pytest.raises(REFUSED, match=message):
        workspace.run("algo_local_sql", {"query": query.format(file=file)}, workspace.table({"n": [2]}))
    assert file.read_text() == "a\n1\n"


def test_the_settings_hold_without_the_check_of_the_query(tmp_path: Path) -> None:
    for statement in (f"COPY (SELECT 1) TO '{tmp_path}/out.csv'", "SET autoload_known_extensions = true"):
        with pytest.raises(InvalidInput, match="configuration"), explained("query"):
            shared().execute(statement)


def test_a_cancel_ends_a_running_query() -> None:
    def cancel(*_: Any) -> None:
        raise Cancelled("cancelled")

    endless = shared().sql("SELECT sum(hash(range)) FROM range(1000000000000)")
    before = signal.signal(signal.SIGALRM, cancel)
    try:
        with pytest.raises(Cancelled), explained("query"):
            signal.setitimer(signal.ITIMER_REAL, 0.05)
            endless.to_arrow_table()
    finally:
        signal.signal(signal.SIGALRM, before)
    assert value_of("n") == 7


@pytest.mark.parametrize(
    "before", ["/* it's */ ''", "/* a \" /* nested ' */ -- */ ''", "/* $$ */ ''", "left(e'it\\'s', 0)", "left('/*', 0)"]
)
def test_unicode_spaces_in_quoted_text_stay(workspace: Workspace, before: str) -> None:
    text = "a\u00a0b\u3000c"
    expression = f"{before} ||\u00a0'{text}'"
    assert value_of(expression) == text
    result = workspace.run("algo_local_sql", {"query": f"SELECT {expression} AS v"})
    assert_table(result, pd.DataFrame({"v": [text]}))


@pytest.fixture
def small_slot(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    """A slot of 128 MiB. Returns the folder that DuckDB spills below."""
    (scratch := tmp_path / "scratch").mkdir()
    monkeypatch.setenv("CELERIAC_SLOT_MEMORY_MIB", "128")
    monkeypatch.setenv("CELERIAC_SCRATCH_DIR", str(scratch))
    return scratch


@pytest.mark.parametrize(("task", "limit"), [({}, "64.0 MiB"), ({"resources": {"memory_mib": 512}}, "256.0 MiB")])
@pytest.mark.usefixtures("small_slot")
def test_a_query_gets_half_of_the_memory_of_its_slot(workspace: Workspace, task: dict[str, Any], limit: str) -> None:
    result = workspace.run("algo_local_sql", {"query": "SELECT current_setting('memory_limit') AS v"}, **task)
    assert result.columns() == {"v": [limit]}


def test_neither_a_high_limit_nor_a_low_request_changes_the_memory_of_a_query(monkeypatch):
    monkeypatch.setenv("CELERIAC_SLOT_MEMORY_MIB", "1024")
    with limits.memory(4 << 30):
        assert (query_memory_bytes(), query_memory_bytes(16)) == (512 << 20, 512 << 20)
    with limits.memory(400 << 20):
        assert query_memory_bytes() < 256 << 20


def test_a_sorted_cross_join_beyond_the_memory_goes_through_the_disk(
    workspace: Workspace, small_slot: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr("celeriac.context.outputs.OutputContext.write_table")
    side = workspace.table({"n": list(range(1000))})
    query = "SELECT a.n::HUGEINT AS a, b.n AS b, repeat('x', 60) AS pad FROM t1 a, t1 b ORDER BY b DESC, a"
    result = workspace.run("algo_local_sql", {"query": query}, side)
    table = result.table()
    assert result.metrics["rows"] == 1000 * 1000
    assert table.select(["a", "b"]).take([0, table.num_rows - 1]).to_pydict() == {"a": [0, 999], "b": [999, 0]}
    assert table.schema.field("a").type == pa.int64()
    assert list(small_slot.iterdir()) == []


def test_an_error_in_a_late_row_is_reported_like_any_other(workspace: Workspace) -> None:
    query = "SELECT if(range < 900000, '1', 'late')::INT AS v FROM range(1000000)"
    with pytest.raises(InvalidInput, match=r"query: .*late"):
        workspace.run("algo_local_sql", {"query": query})


@pytest.mark.parametrize(
    ("query", "advice"),
    [
        ('SELECT n FROM t1 WHERE s = "male"', "single quotes: 'male'$"),
        ("SELECT n\uff0cs FROM t1", "full-width comma"),
        ('SELECT "male" FROM t1', "^(?!.*single quotes)"),
    ],
)
def test_an_unknown_column_is_explained_by_its_punctuation(workspace: Workspace, query: str, advice: str) -> None:
    table = stored(workspace, pd.DataFrame({"n": [1], "s": ["male"]}))
    with pytest.raises(InvalidInput, match=advice):
        workspace.run("algo_local_sql", {"query": query}, table)
