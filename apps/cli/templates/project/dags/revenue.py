import pandas as pd

from celeriac import dag, operator, run_dag, variable


@operator
def total(orders: pd.DataFrame, currency: str) -> pd.DataFrame:
    return pd.DataFrame({"revenue": [orders["amount"].sum()], "currency": [currency]})


@dag(owner="data-team", tags=["sales"], schedule="0 6 * * MON")
def revenue() -> None:
    """Sums up the recent orders."""
    orders = run_dag("orders", output="recent")
    total(orders, currency=variable("currency"))
