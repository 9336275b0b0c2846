"""read_sql on real PostgreSQL, MariaDB and SQLite."""

from __future__ import annotations

import math
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal

import pyarrow as pa
import pytest

from celeriac.connections import Connection
from celeriac.data.databases import check
from sql_servers import only, refusal, warnings_of

TEXTS = ["\ufeffmark", "", None, "NULL", "\\N", "\\.", 'a,"b"\r\nc\\', " 客户 🙂 ", "100%s :x ?"]


def types_of(result):
    return {field.name: str(field.type) for field in result.table().schema}


@only("postgresql")
def test_postgresql_types_are_kept(db):
    db.sql(
        """CREATE TABLE t (id bigint, price numeric(30, 10), free numeric, at timestamptz, plain timestamp, day date,
            clock time, ok boolean, x float8, raw bytea, doc jsonb, uid uuid, tags int[])""",
        r"""INSERT INTO t VALUES (9007199254740993, 12345678901234567890.0123456789, 1.5,
            '2026-03-01 12:00:00.000001+05:30', '2026-03-01 12:00', '2026-03-01', '01:02:03.5', true,
            0.30000000000000004, '\x00ff', '{"a": 1}', '00000000-0000-0000-0000-000000000001', '{1,2}')""",
        "INSERT INTO t (free, at, raw) VALUES (-100.125, '1850-01-01 00:00Z', '')",
    )
    settings = "?options=-cTimeZone%3DEurope/Berlin%20-cDateStyle%3DGerman%20-cextra_float_digits%3D0"
    result = db.read("SELECT * FROM t", url=db.url.partition("?")[0] + settings)
    assert result.columns() == {
        "id": [9007199254740993, None],
        "price": [Decimal("12345678901234567890.0123456789"), None],
        "free": [Decimal("1.5"), Decimal("-100.125")],
        "at": [datetime(2026, 3, 1, 6, 30, 0, 1, UTC), datetime(1850, 1, 1, tzinfo=UTC)],
        "plain": [datetime(2026, 3, 1, 12), None],
        "day": [date(2026, 3, 1), None],
        "clock": [time(1, 2, 3, 500000), None],
        "ok": [True, None],
        "x": [0.1 + 0.2, None],
        "raw": [b"\x00\xff", b""],
        "doc": ['{"a": 1}', None],
        "uid": ["00000000-0000-0000-0000-000000000001", None],
        "tags": ["{1,2}", None],
    }
    assert warnings_of(result) == []
    assert result.sidecar()["preview"]["rows"][0][:4] == [
        "9007199254740993",
        "12345678901234567890.0123456789",
        1.5,
        "2026-03-01T06:30:00.000001+00:00",
    ]


@only("postgresql")
def test_values_that_a_table_cannot_hold_are_reported(db):
    result = db.read(
        """SELECT 'NaN'::float8 AS nan, '-Infinity'::float8 AS low, 'NaN'::numeric(5, 2) AS price,
        'infinity'::timestamptz AS until, 'Infinity'::numeric AS huge"""
    )
    until = datetime(9999, 12, 31, tzinfo=UTC)
    assert result.table().to_pylist() == [
        {"nan": None, "low": -math.inf, "price": None, "until": until, "huge": "Infinity"}
    ]
    assert [warning.split('"')[1] for warning in warnings_of(result)] == ["nan", "price", "until", "huge"]
    assert 'column "day" holds 0044-03-15 BC' in refusal(db.read, "SELECT '0044-03-15 BC'::date AS day")


@only("mysql")
def test_mysql_types_are_kept(db):
    db.sql(
        """CREATE TABLE t (id bigint unsigned, price decimal(50, 10), small decimal(5, 2), at timestamp(6) NULL,
            plain datetime, day date, span time, ok boolean, stars tinyint(1), flag bit(1), mask bit(10),
            raw varbinary(5), doc json, code varchar(5) COLLATE utf8mb4_bin, padded int(5) zerofill)""",
        "SET time_zone = '+08:00'",
        """INSERT INTO t VALUES (18446744073709551615, 12345678901234567890.0123456789, -999.99,
            '2026-03-01 12:00:00.000001', '2026-03-01 12:00', '2026-03-01', '-100:00:01', true, 5, 1, 513, x'00ff',
            '{"a": 1}', '客', 42)""",
        "INSERT INTO t (at, plain, day, ok) VALUES ('0000-00-00', '0000-00-00', '2026-00-00', false)",
    )
    result = db.read("SELECT * FROM t")
    first, second = result.table().to_pylist()
    assert first == {
        "id": 2**64 - 1,
        "price": Decimal("12345678901234567890.0123456789"),
        "small": Decimal("-999.99"),
        "at": datetime(2026, 3, 1, 4, 0, 0, 1, UTC),
        "plain": datetime(2026, 3, 1, 12),
        "day": date(2026, 3, 1),
        "span": -timedelta(hours=100, seconds=1),
        "ok": True,
        "stars": 5,
        "flag": True,
        "mask": 513,
        "raw": b"\x00\xff",
        "doc": '{"a": 1}',
        "code": "客",
        "padded": 42,
    }
    assert second == dict.fromkeys(first) | {"ok": False}
    assert types_of(result).items() >= {"ok": "bool", "small": "decimal128(5, 2)"}.items()
    assert [warning.split('"')[1] for warning in warnings_of(result)] == ["at", "plain", "day"]
    assert db.read("SELECT MAX(mask) AS m, MAX(flag) AS f FROM t").columns() == {"m": [513], "f": [True]}


@only("sqlite")
def test_sqlite_columns_get_the_type_that_all_their_values_fit(db, monkeypatch):
    monkeypatch.setattr("celeriac.data.databases.database.PART_BYTES", 1)
    db.sql(
        "CREATE TABLE t (id INTEGER, n, long, mixed, day DATE, odd DATE, at DATETIME, ok BOOLEAN, price DECIMAL(9, 2))",
        "INSERT INTO t VALUES (9007199254740993, 1, 9007199254740993, 1, '2026-03-01', '2026-03-01', NULL, 1, 3)",
        "INSERT INTO t VALUES (NULL, 0.5, 0.5, 'n/a', NULL, 'soon', '2026-03-01T12:00:00+01:00', 0, 19.99)",
    )
    result = db.read("SELECT * FROM t")
    assert result.columns() == {
        "id": [9007199254740993, None],
        "n": [1.0, 0.5],
        "long": ["9007199254740993", "0.5"],
        "mixed": ["1", "n/a"],
        "day": [date(2026, 3, 1), None],
        "odd": ["2026-03-01", "soon"],
        "at": [None, datetime(2026, 3, 1, 11, tzinfo=UTC)],
        "ok": [True, False],
        "price": [Decimal(3), Decimal("19.99")],
    }
    assert [warning.split('"')[1] for warning in warnings_of(result)] == ["long", "mixed"]
    assert "no such column: idd" in refusal(db.read, 'SELECT "idd" FROM t')


def test_values_are_bound_and_stay_text(db):
    values = [*TEXTS, "'; DROP TABLE t; --", "\\' OR 1=1 -- ", "${{ run.id }}"]
    query = "SELECT " + ", ".join(f":v{index} AS c{index}" for index in range(len(values)))
    result = db.read(query, {f"v{index}": value for index, value in enumerate(values)})
    assert list(result.table().to_pylist()[0].values()) == values


def test_placeholders_take_lists_references_and_times(db):
    kind = "datetime" if db.kind == "mysql" else "timestamp"
    db.sql(
        f"CREATE TABLE t (id int, name varchar(9), at {kind})",
        "INSERT INTO t VALUES (1, 'o''hara', '2026-03-01 00:00:00'), (2, 'hara', '2026-03-01 05:00:00')",
        "INSERT INTO t VALUES (3, 'o''hara', '2026-02-28 23:00:00'), (4, 'o''hara', '2026-03-02 00:00:00')",
    )
    query = """SELECT id, 5-:minus AS n, ':ids 5%' AS note -- it's :nothing
        FROM t /* ; :nothing */ WHERE id IN (:ids) AND id IN :ids AND (:city IS NULL OR name = :city)
        AND name LIKE '%${{ parameters.part }}%' AND at >= ${{ run.interval_start }} LIMIT :most ; -- done\n;"""
    parameters = {"ids": [1, 2, 3], "minus": -1, "city": None, "most": 5, "parameters.part": "'h"}
    result = db.read(query, parameters | {"run.interval_start": "2026-03-01T00:00:00.000Z"})
    assert result.columns() == {"id": [1], "n": [6], "note": [":ids 5%"]}


@only("postgresql")
def test_postgresql_quotes_and_casts_are_no_placeholders(db):
    query = r"""SELECT $a$:x ' $$ $a$ AS a, E'\' :x' AS b, (ARRAY[7, 8])[1:n]::text AS c, :x::int AS d, '\' AS e
        /* /* :y */ :y */ FROM (SELECT 1 AS n) AS s WHERE DATE '${{ run.due_date }}' = '2026-03-01'"""
    result = db.read(query, {"x": "5", "run.due_date": "2026-03-01"})
    assert result.table().to_pylist() == [{"a": ":x ' $$ ", "b": "' :x", "c": "{7}", "d": 5, "e": "\\"}]


def test_an_empty_result_has_its_columns_and_a_single_null_is_a_row(db):
    db.sql("CREATE TABLE t (id bigint, name text, price decimal(9, 2), day date)")
    empty = db.read("SELECT * FROM t")
    assert types_of(empty) == {"id": "int64", "name": "string", "price": "decimal128(9, 2)", "day": "date32[day]"}
    db.sql("INSERT INTO t (id) VALUES (NULL), (NULL)")
    assert db.read("SELECT id FROM t").columns() == {"id": [None, None]}


def test_repeated_names_are_numbered(db):
    result = db.read("SELECT 1 AS id, 2 AS id, 3 AS id_2, 4 AS 客户")
    assert result.columns() == {"id": [1], "id_3": [2], "id_2": [3], "客户": [4]}
    assert '"id_3"' in warnings_of(result)[0]


def test_a_large_result_is_streamed_and_has_the_same_hash_each_time(db, monkeypatch):
    monkeypatch.setattr("celeriac.data.databases.database.PART_BYTES", 2_000)
    monkeypatch.setattr("celeriac.data.databases.postgresql.PART_BYTES", 500)
    monkeypatch.setattr("celeriac.data.table_parts.HELD_BYTES", 1_000)
    monkeypatch.delattr("celeriac.context.outputs.OutputContext.write_table")
    db.sql("CREATE TABLE t (id int, price decimal(9, 2))")
    db.sql("INSERT INTO t VALUES " + ", ".join(f"({n}, {n}.25)" for n in range(300)))
    first, second = (db.read("SELECT id, price FROM t ORDER BY id") for _ in range(2))
    assert first.columns() == {"id": list(range(300)), "price": [Decimal(f"{n}.25") for n in range(300)]}
    assert first.sidecar()["columns"][1]["max"] == 299.25
    assert first.sidecar()["data_hash"] == second.sidecar()["data_hash"]


@pytest.mark.parametrize(
    ("line", "cause"),
    [("FROM custmers", "custmers"), (", nmae FROM t", "nmae"), ("FROM t WHERE WHERE id = 1", "syntax")],
)
def test_an_error_names_its_cause_and_the_line(db, line, cause):
    db.sql("CREATE TABLE t (id int)")
    message = refusal(db.read, f"-- first\r\nSELECT :text AS a, id\r\n  {line}\r\nLIMIT 1", {"text": "客\n\n户" * 20})
    assert message.startswith("query, line 3: ")
    assert message.endswith(f", in: {line}")
    assert cause in message.removesuffix(line)


@only("sqlite")
@pytest.mark.parametrize(
    ("query", "parameters", "expected"),
    [
        ("SELECT 1;\nSELECT 2", {}, "line 2: a second statement"),
        ("SELECT 1) UNION (SELECT 2", {}, "closes nothing"),
        ("SELECT 'a", {}, "this ' is not closed"),
        ("-- nothing", {}, "holds no SQL"),
        ("DROP TABLE t", {}, "only a SELECT"),
        ("SELECT 1 INTO OUTFILE 'x'", {}, "INTO would write"),
        ("SELECT :dya", {"day": 1}, 'did you mean "day"'),
        ("SELECT ':day'", {"day": 1}, "no :day outside of quotes"),
        ("SELECT 1 IN (:ids)", {"ids": []}, "empty list"),
        ("SELECT '${{ run.id }}'", {}, "run.id has no value"),
        ('SELECT 1 = "${{ run.id }}"', {"run.id": "a"}, "without quotes"),
    ],
)
def test_a_statement_that_cannot_be_meant_is_refused(db, query, parameters, expected):
    assert expected in refusal(db.read, query, parameters)


def test_a_query_cannot_write(db):
    db.sql("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1)")
    bodies = {
        "postgresql": "LANGUAGE sql AS 'DELETE FROM t; SELECT 1'",
        "mysql": "DETERMINISTIC BEGIN DELETE FROM t; RETURN 1; END",
    }
    if db.kind in bodies:
        db.sql(f"CREATE FUNCTION wipe() RETURNS int {bodies[db.kind]}")
    query = "SELECT wipe()" if db.kind in bodies else "WITH a AS (SELECT 1) DELETE FROM t RETURNING id"
    assert "readonly" in refusal(db.read, query).lower().replace("-", "").replace(" ", "")
    assert db.sql("SELECT * FROM t") == [(1,)]


@only("postgresql")
def test_a_query_that_fails_after_its_first_rows_gives_no_table(db):
    assert "division by zero" in refusal(db.read, "SELECT 1 / (5000 - n) FROM generate_series(1, 5000) AS n")


def test_a_check_reports_the_version(db):
    version = check(Connection("shop", **db.connections()["shop"]), 30)
    assert version.split()[0] in ("PostgreSQL", "MariaDB", "MySQL", "SQLite")


@only("postgresql")
def test_later_operators_are_cached_until_the_rows_change(db, workspace):
    cache = {"dag": "d", "refresh": False}

    def describe():
        read = db.read("SELECT * FROM t ORDER BY id", operator_id="read", attempt=next(attempts), cache=cache)
        return workspace.run("algo_local_describe", {}, read.out(), cache=cache).raw["reuse"]["kind"]

    attempts = iter(range(1, 9))
    db.sql("CREATE TABLE t (id int)", "INSERT INTO t VALUES (1)")
    assert [describe(), describe()] == ["miss", "hit"]
    db.sql("UPDATE t SET id = 2")
    assert describe() == "miss"


@only("postgresql")
def test_decimal_and_zoned_columns_can_be_trained_on_and_served(db, workspace):
    from celeriac.serving.loaded_deployments import LoadedDeployments

    query = """SELECT (n / 7.0)::numeric(12, 2) AS price, n / 3.0 AS share, n % 2 = 0 AS is_even, n > 30 AS y,
        timestamptz '2026-01-01 00:00+08' + n * interval '5 hours' AS at FROM generate_series(1, 60) AS n"""
    raw = db.read(query)
    parts = workspace.run("algo_local_date_parts", {}, raw.out())
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, parts.out())
    scored = workspace.run("algo_local_model_predict", {}, raw.out(), model.out())
    score = scored.table()[scored.sidecar()["score_column"]]
    assert score[0].as_py() < 0.5 < score[-1].as_py()
    deployed = workspace.run("algo_local_model_deploy", {"name": "m"}, model.out())
    row = {"price": 0.14, "share": 1 / 3, "is_even": False, "at": "2026-01-01T05:00:00+08:00"}
    answer = LoadedDeployments().predict(deployed.out()["uri"], [row], None)
    assert answer["predictions"][0]["predict_probability"] == pytest.approx(score[0].as_py())
    assert pa.types.is_decimal(scored.table()["price"].type)
