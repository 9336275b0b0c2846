"""Holds the rules that `Dag.test` repeats to those of the scheduler. Here a real run gives the expected results."""

import datetime as dt
import itertools

import draws
import pandas as pd
from ways import IS_FULL, client, compare
from witnesses import describe_frame, emit, evaluate, look, make

from celeriac import current_run, dag, item, ops, wait

EARLY_RULES = ["one_success", "one_failed", "always"]
RULES = ["all_success", "none_failed", "all_done", "finally", *EARLY_RULES]


def describe_run(run):
    lines = [run.state]
    for name, each in sorted(run.operators.items()):
        lines.append(
            f"{name} {each['state']} {each['error'] and each['error']['code']}"
        )
        if each["state"] == "succeeded":
            lines += [
                f"{name}.{key} {value!r}"
                for key, value in sorted(run.values(name).items())
                if key != "train_seconds"
            ]
        for port in (
            port
            for port, output in sorted(each["outputs"].items())
            if output["type"] == "Table"
        ):
            lines += [
                f"{name} {line}"
                for line in describe_frame(
                    run.output(name, int(port)).to_pandas(), True
                )
            ]
        if "items" in each:
            lines += [f"{one['id']} {one['state']}" for one in run.items(name)]
    return lines


def compare_with_run(pipeline, parameters=None, inputs=None, check=True):
    run = client.run(pipeline, parameters)
    tested = pipeline.test(parameters, inputs=inputs, check=check)
    compare(
        f"{pipeline.name}, test",
        describe_run(run.wait(progress=False, check=check)),
        describe_run(tested),
    )
    return run


def trigger_rules(r):
    ends = ["good", "failed", "skipped", "allowed"]
    cases = [
        (rule, before, when, reads and rule not in EARLY_RULES)
        for rule in RULES
        for before in itertools.combinations_with_replacement(ends, 2)
        for when, reads in [
            (None, False),
            (r.choice([None, True, True, False]), r.random() < 0.7),
        ]
        # Between a failure and a skip, the one that ends first decides in a run.
        if not (
            rule == "all_success"
            and before in [("failed", "skipped"), ("failed", "allowed")]
        )
    ]
    if not IS_FULL:
        # Every verdict of every rule stays, and a fifth of the cases with a condition or a reference.
        cases = cases[::2] + cases[1::10]

    @dag
    def ruled():
        sources = {
            "good": emit(["1"], id="good"),
            "failed": emit(["1 / 0"], id="failed").options(retries=0),
            "skipped": emit(["1"], id="skipped", when=False),
            "allowed": emit(["1 / 0"], id="allowed").options(
                retries=0, allow_failure=True
            ),
        }
        for at, (rule, before, when, reads) in enumerate(cases):
            named = {
                "id": f"{rule}-{'-'.join(before)}-{when}-{reads}-{at}",
                "when": when,
            }
            added = (
                look([sources[before[1]].v0], **named)
                if reads
                else ops["pass_through"](**named)
            )
            added.after(*map(sources.get, dict.fromkeys(before))).options(
                trigger_rule=rule
            )
        look([sources["good"].v0], id="cleanup").options(trigger_rule="finally")
        look([sources["good"].absent], id="misnamed")
        look([], id="unreadable", when="good.absent > 1").options(retries=0)
        look([], id="null", when=sources["skipped"].v0.is_null()).options(
            trigger_rule="all_done"
        )
        look([item], id="empty").for_each(emit([]).all)
        look([item], id="no_list").for_each(sources["good"].v0)
        look([emit([item], id="partly").for_each(["1", "1 / 0"]).options(retries=0).v0])

    compare_with_run(ruled, check=False)


def references(r):
    scalars = [
        *(draw(r) for draw in draws.SCALARS.values()),
        '"O\'Hare & co"',
        "-2",
        "1.5e-5",
        "1e-7",
        "1e16",
        "1e21",
    ]
    sources = [*scalars, "{'z': [1.0, 'é'], 'a': {'b': 2.0}}"]
    given = {
        "day": evaluate(draws.draw_date(r)),
        "at": evaluate(draws.draw_time(r, draws.ZONES[2])),
        "count": 3.0,
    }

    @dag
    def spelled(
        day: dt.date,
        at: dt.datetime,
        count: int,
        names: list = ("a'", "b"),
        share: float = 1.0,
    ):
        emitted = emit(sources, id="the-values")
        values = [emitted[f"v{index}"] for index in range(len(sources))]
        look(
            [
                f"is {each}"
                for each in (
                    *values,
                    day,
                    at,
                    count,
                    names,
                    share,
                    current_run.is_draft,
                )
            ]
        )
        look(
            [
                day,
                at,
                count,
                f"{at:%Y/%m/%d %H:%M}",
                f"/find?name={values[-7]} {values[-7]}",
                "$${{ run.id }}",
            ]
        )
        look([emitted[f"v{len(scalars)}.a.b"], current_run.trigger])
        cells = [f"CAST({each} AS VARCHAR)" for each in values[:-1]]
        cells += [
            f"'in {values[-7]}'",
            f"1-{values[-6]}",
            f"'b' IN ({names})",
            f"DATE {day}",
            str(share),
        ]
        counted = ops.sql(
            query=f"SELECT {', '.join(f'{cell} AS c{index}' for index, cell in enumerate(cells))} -- {day}"
        )
        look([counted.rows])
        ops["pass_through"](
            wait.duration(0.01).for_each(
                [{"z": values[0], "long": values[4], "a": [1.0]}]
            )
        )
        conditions = [
            values[0] > 0,
            values[4] > 0,
            values[-7] == "x.y",
            day.month > 6,
            at < current_run.due_at,
        ]
        for condition in [
            *conditions,
            *(~each for each in conditions),
            f"'b' IN ({names})",
            "rows < count",
        ]:
            ops["pass_through"](when=condition).after(counted)

    compare_with_run(spelled, given)


def built_ins(r):
    rows = pd.DataFrame(
        {
            "x": [r.random() for _ in range(40)],
            "shop": r.choices("abc", k=40),
            "y": [0, 1] * 20,
        }
    )
    data, frame = client.upload(rows), r.choice(draws.draw_frames(r, is_exact=False))

    @dag
    def trained(share: float = 0.3):
        train, test = ops.split(ops.one_hot(data, columns=["shop"]), test=share)
        report = ops.evaluate(
            ops.predict(test, ops.logistic_regression(train, target="y")), target="y"
        )
        look([report.auc])
        shops = ops.values(data, column="shop", distinct=True).items
        parts = ops.sql(
            data, query=f"SELECT * FROM t1 WHERE shop = {item} ORDER BY x"
        ).for_each(shops)
        branches = [
            ops.sql(parts, query="SELECT * FROM t1", when=each)
            for each in (share > 0.5, share <= 0.5)
        ]
        ops.append(*branches).options(trigger_rule="none_failed")
        ops["pass_through"](
            make([item.source] * 4).for_each([{"source": frame}] * 2)[1]
        )

    compare_with_run(trained, inputs={data: rows})
