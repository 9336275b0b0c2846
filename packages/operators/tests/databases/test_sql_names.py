"""Schemas, tables and columns that a value names."""

from __future__ import annotations

import pytest

from sql_servers import only, refusal


def test_a_reference_names_a_schema_a_table_or_a_part_of_one(db):
    schema = {"postgresql": "public", "mysql": db.name, "sqlite": "main"}[db.kind]
    db.sql("CREATE TABLE counts_2026 (n int)", "INSERT INTO counts_2026 VALUES (7)")
    values = {"parameters.schema": schema, "run.due_date.year": "2026", "item": "counts", "item.year": 2026.0}
    for table in (
        '"${{ parameters.schema }}".counts_2026',
        "${{ parameters.schema }}.${{ item }}_${{ run.due_date.year }}",
        '"counts_${{ item.year }}"',
        "counts_${{ run.due_date.year }}",
    ):
        assert db.read(f"SELECT n FROM {table} LIMIT${{{{ item.n }}}}", values | {"item.n": 1}).columns() == {"n": [7]}


def test_any_text_stays_one_name(db):
    name = """a"; DROP TABLE t --`'%s?:x\\客"""
    quoted = '"{}"'.format(name.replace('"', '""'))
    db.sql(f"CREATE TABLE {quoted} (n int)", f"INSERT INTO {quoted} VALUES (7)")
    assert db.read('SELECT n FROM "${{ item }}" WHERE n = :n', {"item": name, "n": 7}).columns() == {"n": [7]}


@only("postgresql")
def test_postgresql_folds_a_name_without_quotes_and_does_not_cut_a_long_one(db):
    db.sql("CREATE TABLE counts_eu (n int)")
    assert db.read("SELECT n FROM Counts_${{ item }}", {"item": "EU"}).columns() == {"n": []}
    assert "does not exist" in refusal(db.read, 'SELECT n FROM "counts_${{ item }}"', {"item": "EU"})
    assert "63 bytes" in refusal(db.read, 'SELECT n FROM "t_${{ item }}"', {"item": "x" * 62})


@only("mysql")
@pytest.mark.parametrize("value", [None, "", True, 1.5, ["t"], "a\0"])
def test_a_value_that_is_no_name_is_refused(db, value):
    assert "item is part of a name" in refusal(db.read, "SELECT 1 FROM `t${{ item }}`", {"item": value})


def test_a_value_and_a_name_in_each_others_place_get_advice(db):
    db.sql("CREATE TABLE t (a text)")
    assert "double quotes" in refusal(db.read, "SELECT 1 FROM ${{ item }}", {"item": "t"})
    assert "without quotes" in refusal(db.read, 'SELECT 1 FROM t WHERE a = "${{ item }}"', {"item": "a"})


@only("mysql")
def test_double_quotes_stay_refused_where_mysql_reads_a_text(db):
    db.sql("CREATE TABLE t (a text)", "INSERT INTO t VALUES ('x')")
    assert "backticks" in refusal(db.read, 'SELECT a FROM t WHERE a IN ("${{ item }}")', {"item": "a"})
    assert db.read('SELECT `${{ item }}` FROM t ORDER BY t."${{ item }}"', {"item": "a"}).columns() == {"a": ["x"]}
