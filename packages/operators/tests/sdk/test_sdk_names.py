"""What a step's code imports from `celeriac` on a cluster whose Python cannot load the SDK."""

import sys

import pytest

MODULE = """
from celeriac import Model, Report, StepContext, dag, operator

@operator(requirements=["holidays"])
def double(x: int, model: Model = None, ctx: StepContext = None) -> Report:
    return 2 * x

@operator
def triple(x):
    return 3 * x

@dag(name="unused")
def flow(): ...
"""


def test_hints_and_decorators_work_and_the_rest_of_the_sdk_names_the_python_it_needs(monkeypatch):
    import celeriac.steps.sdk_names  # Its libraries must see the real version.

    monkeypatch.setattr(sys, "version_info", (3, 9, 0))
    names = {}
    exec(MODULE, names)
    assert (names["double"](1), names["triple"](1)) == (2, 3)
    assert names["operator"] is celeriac.steps.sdk_names.operator
    with pytest.raises(ImportError, match=r"celeriac\.Client needs Python 3\.11"):
        exec("from celeriac import Client", names)
