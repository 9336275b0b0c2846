"""Workflows that are built and followed with the Python SDK. python-workflows.slow.ts runs each check by its name."""

import contextlib
import datetime
import io
import sqlite3
import sys
from pathlib import Path

import pandas as pd
import pytest

from celeriac import (
    ApiError,
    CeleriacError,
    Client,
    RunFailed,
    StepContext,
    dag,
    item,
    operator,
    ops,
    run_dag,
    wait,
    send_task,
    Drift,
    current_run,
)

client = Client()


@operator
def repeat(ctx: StepContext, text: str, times: int = 1) -> None:
    ctx.value("text", text * times)


@operator
def divide(n: int) -> dict:
    return {"share": 1 / n}


@operator
def await_marker(ctx: StepContext, path: str) -> None:
    if not Path(path).exists():
        Path(path).touch()
        ctx.not_yet("no marker", after=1)


def waits():
    Path("2026-01.csv").write_text("x\n1\n")
    sqlite3.connect("shop.db").execute("CREATE TABLE orders (day)")

    @dag
    def waiting(day: datetime.date):
        pause = wait.duration(datetime.timedelta(milliseconds=10))
        wait.until(f"{day} 06:00", plus="1s", timezone="Europe/Berlin").after(pause)
        arrived = wait.file(
            f"{Path.cwd()}/{day:%Y-%m}.csv", every="1s", min_bytes=1, id="has-arrived"
        )
        loaded = wait.sql(
            f"SELECT true, {day} AS day", connection="shop", when=day.month == 1
        )
        said = ops.command(connection="echo", args=[f"{arrived.count} on {loaded.day}"])
        repeat(said.stdout)
        repeat(day.day, id="day")
        wait.approval(timeout="1s", on_timeout="skip")
        await_marker(str(Path.cwd() / "marker"))

    run = client.run(waiting, {"day": datetime.date(2026, 1, 4)}).wait()
    assert run.values("repeat")["text"].strip() == "1 on 2026-01-04"
    assert run.values("day") == {"text": "04"}
    assert run.operators["approval"]["state"] == "skipped"
    assert run.operators["await_marker"]["wait"]["polls"] == 1


def items():
    data = client.upload(pd.DataFrame({"text": ["b", "a", "c"], "times": [2, 5000, 1]}))

    @dag
    def repeating():
        rows = ops.values(data).items
        repeat(item.text, item.times).for_each(rows, max_active=2)
        ops.describe(ops.sql(query=f"SELECT {item} AS n").for_each(range(3)))

    run = client.run(repeating).wait()
    assert run.values("repeat")["text"] == ["bb", "a" * 5000, "c"]
    assert [each["item"]["value"]["text"] for each in run.items("repeat")] == [
        "b",
        "a",
        "c",
    ]
    assert run.values("repeat.0") == {"text": "bb"}
    assert run.output("sql").to_pandas()["n"].tolist() == [0, 1, 2]
    assert run.output("sql.2").rows == 1
    with pytest.raises(
        CeleriacError, match="appends only the tables that another step reads"
    ):
        run.output("repeat")
    with pytest.raises(CeleriacError, match="values has no for_each"):
        run.items("values")


def failures():
    @dag
    def dividing():
        divide(0, id="optional").options(allow_failure=True)
        repeat("done").after(divide(item).for_each([1, 0]))

    run, line = client.run(dividing), divide.__wrapped__.__code__.co_firstlineno + 2
    with pytest.raises(
        RunFailed, match=rf"divide\.1 failed .*python_workflows.py, line {line} "
    ) as caught:
        run.wait()
    assert "optional" not in str(caught.value)
    assert [each["id"] for each in run.items("divide", state="failed")] == ["divide.1"]
    assert run.skip("divide").wait().values("repeat") == {"text": "done"}


def approvals():
    client.register(dag(name="asks")(lambda shop="": wait.approval(f"Open {shop}?")))
    client.register(
        dag(name="relays")(
            lambda shop="": run_dag("asks", {"shop": shop}, output="approval")
        )
    )
    unrelated = client.run("asks", {"shop": "elsewhere"})
    run = client.run(
        dag(name="opens")(lambda: run_dag("relays", {"shop": "oslo"}, output="asks"))
    )
    unrelated.wait_for_approval()
    first = run.wait_for_approval()
    assert run.approvals() == [first] and first.message == "Open oslo?"
    assert {each.message for each in client.approvals()} == {
        "Open oslo?",
        "Open elsewhere?",
    }
    assert (
        client.get_run(first.run_id).parent.parent.id == run.id and run.parent is None
    )

    with (
        contextlib.redirect_stderr(io.StringIO()) as printed,
        pytest.raises(TimeoutError, match="Open oslo"),
    ):
        run.wait(0.3)
    assert printed.getvalue().count(f"celeriac approve {first.run_id} approval") == 1

    first.reject("too early")
    with pytest.raises(RunFailed, match="too early"):
        run.wait()
    run.rerun().wait_for_approval().approve("now")
    assert run.wait().values("relays")["comment"] == "now"
    assert [each.state for each in run.children()] == ["succeeded"]
    with pytest.raises(ApiError, match="CONFLICT_OPERATOR_STATE"):
        first.approve()
    assert unrelated.approve("approval").wait().state == "succeeded"


def timeouts():
    @dag(timeout="1s")
    def slow():
        repeat("released").after(wait.duration("1h")).options(trigger_rule="finally")

    run = client.run(slow)
    with pytest.raises(RunFailed, match="longer than its timeout of 1 s"):
        run.wait()
    assert run.values("repeat") == {"text": "released"}


def events():
    ingest = dag(name="ingest")(lambda: repeat("a"))
    client.register(ingest)
    client.register(dag(name="follows", after=[ingest])(lambda: repeat("b")))
    client.schedule(dag(name="scheduled")(lambda: repeat("c")), after=["ingest"])
    client.run(ingest).wait()
    for name, text in {"follows": "b", "scheduled": "c"}.items():
        while not (runs := client.runs(name)):
            pass
        assert runs[0].wait().values("repeat") == {"text": text}
    assert (
        client.schedule("scheduled", "0 2 * * *", after="previous")["when"]["after"]
        == "previous"
    )
    with pytest.raises(ApiError, match="CONFLICT_SCHEDULE_NOT_HELD"):
        client.release("scheduled")


def calls():
    @dag(after=[Drift("tuned")])
    def calling():
        answer = ops.http(
            connection="crm",
            method="POST",
            path="/refresh",
            body={"day": current_run.due_date},
        )
        send_task(
            "reports.tell",
            [answer.status],
            {"text": f"got {answer.body}"},
            queue="mail",
        )
        ops.deploy(
            ops.linear_regression(ops.read_file(dataset=1), target="y"), name="tuned"
        )

    assert client.register(calling)["schedule"]["when"] == {
        "after": [{"drift": "tuned"}]
    }


@operator
def echo(ctx: StepContext, value: object) -> None:
    ctx.value("value", value)
    ctx.value("seen", repr(value)[:200])


@operator
def count_down(ctx: StepContext, start: int) -> None:
    ctx.value(
        "by_number", {number: float(number % 2) for number in range(start, 0, -1)}
    )


def forms():
    long = 2**62 + 1
    listed = [{10: 1.0, 9: (datetime.date(2026, 1, 31),)}, 2.0, long]

    @dag
    def inner(share: float, key: int):
        echo([share, key])

    @dag
    def outer(share: float = 0.5, key: int = 0):
        echo(echo(item, id="each").for_each(listed).value, id="all")
        child = run_dag("inner", {"share": share, "key": key}, output="echo")
        echo(child.value, id="back", when=(key == long) & (key != long - 1))
        echo(count_down(16_000).by_number, id="large")

    client.register(inner)
    run = client.run(outer, {"share": 1.0, "key": long}).wait()
    assert run.values("each")["seen"] == [*map(repr, listed)]
    assert run.values("all")["seen"] == repr([{10: 1.0, 9: ["2026-01-31"]}, 2.0, long])
    assert repr(run.values("back")["value"]) == repr([1.0, long])
    assert run.values("large")["seen"].startswith("{16000: 0.0, 15999: 1.0,")

    given = {"share": 3.0, "key": long}
    client.schedule("inner", "0 0 1 1 *", parameters=given)
    for started in (client.trigger("inner"), client.run("inner", given)):
        assert started.wait().values("echo")["seen"] == repr([3.0, long])


globals()[sys.argv[1]](*sys.argv[2:])
