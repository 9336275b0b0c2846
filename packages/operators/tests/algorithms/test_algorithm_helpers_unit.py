"""An edit to a module that a custom algorithm imports from its folder takes effect."""

import json

import pytest

from celeriac import RunFailed, dag, ops


@pytest.fixture
def helper(tmp_path, monkeypatch):
    assert "rate" not in dir(ops)  # The SDK has listed the algorithms before this one exists.
    manifest = {"deterministic": True, "effects": [], "inputs": [], "outputs": []}
    (tmp_path / "algo_local_rate.json").write_text(json.dumps(manifest))
    code = "from .rates import RATES\ndef run(ctx):\n    ctx.metric('rate', RATES['eur'])\n"
    (tmp_path / "algo_local_rate.py").write_text(code)
    monkeypatch.setenv("CELERIAC_ALGORITHMS_DIR", str(tmp_path))
    return tmp_path / "rates.py"


@dag
def rated():
    ops["rate"](id="rate")


def test_a_second_test_of_a_dag_sees_the_edit(helper):
    for rate in (4, 555):
        helper.write_text(f"RATES = dict(eur={rate})")
        assert rated.test().metrics["rate"] == {"rate": rate}


def test_a_missing_key_is_reported_with_its_type(helper):
    helper.write_text("RATES = {}")
    with pytest.raises(RunFailed, match=r"^[^\n]*KeyError: 'eur'"):
        rated.test()
