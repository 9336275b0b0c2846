import datetime
from types import SimpleNamespace

import pytest

from celeriac import Client
from celeriac.sdk.errors import CeleriacError


@pytest.fixture
def client():
    """Its transport answers with the body of the request."""
    client = Client.__new__(Client)
    client._transport = SimpleNamespace(send=lambda _method, _path, body, **_: {"items": [], "body": body})
    return client


def test_a_backfill_keeps_its_days_apart_from_its_operators(client):
    sent = client.backfill("sales", datetime.date(2026, 1, 1), "2026-01-31", start="clean", to=["load"])["body"]
    assert sent == {"from": "2026-01-01", "to": "2026-01-31", "operators": {"from": ["clean"], "to": ["load"]}}
    with pytest.raises(CeleriacError, match="time zone"):
        client.backfill("sales", datetime.datetime.fromisoformat("2026-01-01T02:00"), "2026-01-31")


def test_a_bulk_rerun_names_its_operator(client):
    sent = client.rerun(["a", "b"], "load", newest=True)["body"]
    assert (sent["runs"], sent["from"], sent["only"], sent["newest"]) == (["a", "b"], "load", False, True)


def test_a_schedule_can_have_both_times_and_sources(client):
    sent = client.schedule("report", "@daily", after=["orders"])["body"]
    assert sent["when"] == {"cron": "@daily", "after": [{"dag": "orders"}]}
