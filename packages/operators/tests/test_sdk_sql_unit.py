"""SQL operators in the SDK."""

import runpy

import pytest

from celeriac import DagError, dag, ops

SOURCE = """
from celeriac import dag, ops

@dag
def nightly(schema: str = 'a"b'):
    ops.execute_sql(connection="shop", file="load.sql")
"""


def test_a_file_beside_the_code_is_read_and_a_test_sees_its_names_and_values(tmp_path):
    sql = 'DELETE FROM "${{ parameters.schema }}".t_${{ parameters.schema }} WHERE a = ${{ parameters.schema }}'
    (tmp_path / "load.sql").write_text(sql, encoding="utf-8-sig")
    (tmp_path / "nightly.py").write_text(SOURCE)
    seen = []
    nightly = runpy.run_path(str(tmp_path / "nightly.py"))["nightly"]
    nightly.test(inputs={"execute_sql": lambda params: seen.append(params["sql"]) or {}})
    assert seen == ['DELETE FROM "a""b"."t_a""b" WHERE a =  \'a"b\' ']


def test_a_missing_file_is_named():
    @dag
    def nightly():
        ops.check_sql(connection="shop", file="nowhere.sql")

    with pytest.raises(DagError, match=r"nowhere\.sql"):
        nightly.compile()
