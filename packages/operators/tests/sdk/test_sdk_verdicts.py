"""Verdicts reach the warnings of a run in Python, unless they are silenced."""

import pytest

from celeriac import dag, ops


@pytest.mark.parametrize("has_items", [False, True])
@pytest.mark.parametrize(
    ("silence", "count"), [(["fewer_rows"], 1), (["join_matched_nothing"], 0), ("join_matched_nothing", 0)]
)
def test_a_verdict_is_a_warning_unless_it_is_silenced(silence, count, has_items):
    @dag
    def unmatched():
        left, right = ops.sql(query="SELECT 1 AS k"), ops.sql(query="SELECT 2 AS k")
        joined = ops.join(left, right, keys=["k"], how="left").options(silence=silence)
        if has_items:
            joined.for_each([1, 2])

    run = unmatched.test()
    assert [each["code"] for each in run.operators["join"].get("warnings", [])] == ["join_matched_nothing"] * count
    assert len([each for each in run.warnings if each.startswith("join: ")]) == count
