"""Waits, items, values and events, up to the document. python-workflows.slow.ts runs such documents."""

import datetime

import pandas as pd
import pytest
import yaml

from celeriac import (
    DagError,
    Dataset,
    Drift,
    StepContext,
    current_run,
    dag,
    item,
    operator,
    ops,
    run_dag,
    send_task,
    wait,
)

DATA = Dataset(7, "orders", 3, [])


def document_of(function, **settings):
    return yaml.safe_load(dag(**settings)(function).to_yaml())


def details_of(function):
    return document_of(function)["dag"]["operator_details"]


@operator
def count(ctx: StepContext, rows: pd.DataFrame, shop: str = "all") -> dict:
    ctx.value("shop", shop)
    return {"n": len(rows)}


def test_each_kind_of_wait_is_written_with_its_settings():
    def waits():
        first = wait.duration(datetime.timedelta(minutes=10))
        wait.until(f"{current_run.due_date} 06:00", plus="1h", timezone="Europe/Berlin").after(first)
        wait.file("/in/a.csv", every="1m", min_bytes=1, timeout="6h", on_timeout="skip", id="arrived")
        wait.sql("SELECT true", connection="shop", when=~current_run.is_draft)
        wait.approval()
        wait.approval("Go?", role="admin", notify=["risk"])

    until = {"until": "${{ run.due_date }} 06:00", "for": "1h", "timezone": "Europe/Berlin"}
    assert details_of(waits) == {
        "wait": {"wait": {"for": 600}},
        "wait_until": {"wait": until, "depends_on": ["wait"]},
        "arrived": {
            "wait": {"file": "/in/a.csv", "every": "1m", "min_bytes": 1},
            "timeout": "6h",
            "on_timeout": "skip",
        },
        "wait_sql": {"wait": {"sql": "SELECT true", "connection": "shop"}, "when": "NOT run.is_draft"},
        "approval": {"wait": {"approval": {}}},
        "approval_2": {"wait": {"approval": {"message": "Go?", "role": "admin", "notify": ["risk"]}}},
    }


def test_a_run_is_repeated_for_a_value_and_passes_its_table_on():
    def shops():
        listed = ops.values(DATA)
        each = run_dag("train-shop", {"shop": item.id, "query": item.sql, "all": item}, output="evaluate")
        ops.describe(each.for_each(listed.items, max_active=8))

    graph = document_of(shops)["dag"]
    parameters = {"shop": "${{ item.id }}", "query": "${{ item.sql }}", "all": "${{ item }}"}
    assert graph["operator_details"]["train_shop"] == {
        "run": {"dag": "train-shop", "parameters": parameters, "output": "evaluate"},
        "for_each": "${{ operators.values.items }}",
        "max_active": 8,
    }
    assert graph["operator_rels"]["train_shop"] == ["describe"]


@pytest.mark.parametrize(
    ("key", "add"),
    [
        ("task", lambda: send_task("shops.count", [item], id="each")),
        ("wait", lambda: wait.file(item, id="each")),
        ("command", lambda: ops.command(connection="tool", args=[item], id="each")),
        ("http", lambda: ops.http(connection="crm", path=f"/{item}", id="each")),
    ],
)
def test_a_repeated_step_without_outputs_passes_on_a_table(key, add):
    graph = document_of(lambda: ops.describe(add().for_each(["a"]).table), name="rows")["dag"]
    assert graph["operator_rels"] == {"each": ["describe"]}
    assert key in graph["operator_details"]["each"]
    assert not graph["operator_details"]["each"].keys() & {"algo_name", "params"}


def test_values_and_items_fit_into_strings_and_the_arguments_of_operators():
    def passing():
        first = count(DATA, shop=f"shop {item}", id="my-count").for_each(name for name in "ab")
        count(DATA, first.shop)
        send_task("reports.tell", [first.n], {"text": f"{first.n!r} rows"}, queue="mail")

    _, first, second, tell = details_of(passing).values()
    assert (first["params"]["params"], first["for_each"]) == ({"shop": "shop ${{ item }}"}, ["a", "b"])
    assert second["params"]["params"] == {"shop": "${{ operators.my-count.shop }}"}
    rows = "${{ operators.my-count.n }}"
    assert tell == {"task": "reports.tell", "args": [rows], "kwargs": {"text": f"'{rows}' rows"}, "queue": "mail"}


def test_a_date_is_formatted_in_parts():
    def daily(day: datetime.date):
        wait.file(f"/in/{day:%Y/%m}/{current_run.due_date.day}{current_run.due_at:-%H%%}", when=day.month == 1)

    step = details_of(daily)["wait_file"]
    assert step["wait"]["file"] == (
        "/in/${{ parameters.day.year }}/${{ parameters.day.month }}/${{ run.due_date.day }}-${{ run.due_at.hour }}%"
    )
    assert step["when"] == "month(parameters.day) = 1"


def test_the_context_is_no_port_or_parameter_and_a_local_call_gets_one():
    params = details_of(lambda: count(DATA))["count"]["params"]
    assert (params["inputs"], list(params["schema"]["properties"])) == (["rows"], ["shop"])
    frame, ctx = pd.DataFrame({"x": [1, 2]}), StepContext()
    assert count(frame) == count(frame, "oslo", ctx=ctx) == {"n": 2}
    assert ctx.values == {"shop": "oslo"}


def test_events_start_a_dag():
    ingest = dag(name="ingest")(lambda: ops.sample(DATA))
    after = [ingest, "other", DATA, Drift("churn"), {"dag": "old", "backfills": True}]
    assert document_of(lambda: ops.sample(DATA), after=after)["schedule"] == {
        "after": [{"dag": "ingest"}, {"dag": "other"}, {"dataset": 7}, {"drift": "churn"}, after[-1]]
    }
    document = document_of(lambda: ops.sample(DATA), schedule="0 2 * * *", after="previous")
    assert document["schedule"] == {"cron": "0 2 * * *", "after": "previous"}


def test_a_dag_without_arguments_declares_no_parameters():
    assert "parameters" not in document_of(lambda: ops.sql(query="SELECT '${{ text }}'"))


@pytest.mark.parametrize(
    ("function", "message"),
    [
        (lambda: ops.sample(DATA).for_each("ab"), "for_each takes a list, a parameter or a value of a step, not a str"),
        (lambda: ops.sample(DATA).for_each(ops.describe(DATA)), "describe has no table"),
        (lambda: ops.sample(DATA).for_each([1]).for_each([2]), "has a for_each already"),
        (lambda: [wait.file(each) for each in ops.values(DATA).items], "step.for_each(…)"),
        (lambda: ops.sample(DATA, when=item == 1), "item is known only when the DAG runs"),
        (lambda: wait.file("/in/" + item.name), "pass it to a step as it is or in an f-string"),
        (lambda: wait.file(item.a.b), "item.a has no part 'b'"),
        (lambda: wait.file(f"{current_run.due_date:%A}"), "cannot be formatted with %A"),
        (lambda: wait.approval(f"{ops.describe(DATA).rows:.2f}"), "f-string without a format"),
        (lambda: wait.approval(f"{ops.describe(DATA)} rows"), "a text holds the whole step describe"),
        (lambda: send_task("tell", [ops.describe(DATA)]), "pick one of its values"),
        (lambda: wait.duration("1s", timeot="1h"), "there is no setting timeot"),
        (lambda: run_dag(count), "run_dag takes a @dag function"),
        (lambda: operator(lambda ctx: None)(), "write ctx: StepContext"),
    ],
)
def test_a_mistake_is_named_with_the_users_line(function, message):
    with pytest.raises(DagError) as caught:
        dag(function).compile()
    assert message in caught.value.reason
    assert caught.value.place.endswith(f"test_sdk_workflows_unit.py, line {function.__code__.co_firstlineno}")


def test_a_dag_name_outside_a_list_of_events_is_refused():
    with pytest.raises(DagError, match=r"write after=\['ingest'\]"):
        dag(after="ingest")(lambda: ops.sample(DATA)).compile()
