"""Joining the tables of `when` branches. The port of a skipped branch has an empty list of artifacts."""

from __future__ import annotations

from typing import Any

import pytest

from celeriac.errors import InvalidInput
from workspace import Reference, Result, Workspace

JOINS = [("algo_local_append", {}), ("algo_local_sql", {"query": "FROM t1 UNION ALL FROM t2"})]


def join(workspace: Workspace, name: str, params: dict[str, Any], *tables: Reference | None) -> Result:
    inputs = {str(port): [table] if table else [] for port, table in enumerate(tables)}
    return workspace.run(name, params, inputs=inputs)


@pytest.mark.parametrize(("name", "params"), JOINS)
def test_the_table_of_the_branch_that_ran_goes_on(workspace: Workspace, name: str, params: dict[str, Any]) -> None:
    table = workspace.table({"n": [1, 2]})
    assert join(workspace, name, params, table, None).columns() == {"n": [1, 2]}
    assert join(workspace, name, params, None, table).columns() == {"n": [1, 2]}
    assert join(workspace, name, params, None, None).raw["skipped"] == "all of its inputs were skipped"


def test_the_second_branch_keeps_its_transforms_for_serving(workspace: Workspace) -> None:
    scaled = workspace.run("algo_local_standardize", {}, workspace.table({"n": [1, 2]}))
    assert join(workspace, "algo_local_append", {}, None, scaled.out()).sidecar()["transforms"] == [
        scaled.out(1)["uri"]
    ]


def test_an_operator_that_needs_both_tables_says_how_to_join_branches(workspace: Workspace) -> None:
    with pytest.raises(InvalidInput, match=r"input 1 .* was skipped; .*algo_local_append"):
        join(workspace, "algo_local_join", {"keys": ["n"]}, workspace.table({"n": [1]}), None)
