"""These tests need no server. They use the default target, or the one in CELERIAC_TARGET."""

from pathlib import Path

import pandas as pd
from dags.revenue import revenue

from celeriac import load_dag, variable

DAGS = Path(__file__).parent.parent / "dags"


def test_orders_has_a_row_for_each_day():
    run = load_dag(DAGS / "orders.yaml").test()
    assert len(run.output("recent").to_pandas()) == variable("days")


def test_revenue_is_the_sum_of_the_orders():
    run = revenue.test(inputs={"orders": pd.DataFrame({"amount": [5, 7]})})
    assert run.output("total").to_pandas()["revenue"].tolist() == [12]
