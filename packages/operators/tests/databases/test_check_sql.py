"""check_sql on real PostgreSQL, MariaDB and SQLite."""

from __future__ import annotations

import pytest

from celeriac.errors import InvalidInput, describe
from sql_servers import only, refusal


@pytest.fixture
def check(db):
    db.sql("CREATE TABLE t (id int, name text)")
    db.sql("INSERT INTO t VALUES " + ", ".join(f"({n}, 'n{n}')" for n in range(30)))

    def check(query, **params):
        params = {"connection": "shop", "query": query, **params}
        return db.workspace.run("algo_local_check_sql", params, connections=db.connections())

    return check


def test_a_check_fails_with_the_rows_that_its_query_finds(db, check, capsys):
    assert check("SELECT * FROM t WHERE id < :least", parameters={"least": 0}).metrics == {"rows": 0}
    with pytest.raises(InvalidInput, match=r'25 rows fail the check: \{"id": 5, "name": "n5"\}') as raised:
        check("SELECT * FROM t WHERE id >= 5 ORDER BY id")
    assert (raised.value.details["rows"], describe(raised.value)["traceback"]) == (25, "")
    assert '"n24"' in capsys.readouterr().out


def test_a_check_can_expect_that_every_cell_is_true(db, check):
    check("SELECT count(*) > 0 AS has_rows, max(id) AS last FROM t", expect="all_true")
    message = refusal(check, "SELECT id + 1 AS k, id <> 7 AS ok FROM t", expect="all_true")
    assert message.startswith('1 row fails the check: {"k": 8, "ok": ')
    assert "no rows" in refusal(check, "SELECT 1 FROM t WHERE id < 0", expect="all_true")
    assert "neither true nor false" in refusal(check, "SELECT name FROM t", expect="all_true")
    assert "expect: all_true" in refusal(check, "SELECT count(*) > 0 FROM t")


@only("sqlite")
def test_a_check_cannot_write_and_names_its_file(db, check):
    assert refusal(check, "DELETE FROM t", file="orphans.sql").startswith("orphans.sql, line 1: only a SELECT")
