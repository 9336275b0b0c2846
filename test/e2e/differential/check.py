"""The properties of the differential tests. `python check.py SEED short|full NAME…` runs them against the current server."""

import contextlib
import datetime as dt
import importlib
import io
import random
import re
import sys
import tempfile
from pathlib import Path

import draws
import idioms
import ports
import walks
from ways import (
    IS_FULL,
    call,
    client,
    compare,
    compare_every_way,
    differences,
    run_every_way,
)
from witnesses import (
    begin,
    change,
    describe_frame,
    disturb,
    emit,
    evaluate,
    look,
    look_at_hinted,
    make,
    measure,
    roll,
)

from celeriac import DagError, dag, item, run_dag


def draw_items(r, sources):
    """Every seed gets a scalar that plain JSON would change, and a list of all the values."""
    return [
        draws.SCALARS["whole float"](r),
        f"[{', '.join(sources)}]",
        *r.sample(sources, 4 if IS_FULL else 0),
    ]


def is_refused(value):
    @dag
    def unusual():
        look([value])

    try:
        unusual.compile()
    except DagError as error:
        assert re.search(
            rf"check\.py\D+{unusual.function.__code__.co_firstlineno + 2}$", error.place
        ), error
        return True
    return False


def arguments(r):
    sources = draws.draw_values(r)
    values = [*map(evaluate, sources)]
    items = [*map(evaluate, draw_items(r, sources))]
    values += [value for value in map(evaluate, draws.UNUSUAL) if not is_refused(value)]
    hinted = [
        draws.SCALARS["whole float"](r),
        draws.SCALARS["long integer"](r),
        draws.draw_date(r),
    ]
    hinted = [
        *map(
            evaluate,
            [
                *hinted,
                draws.draw_time(r, r.choice(draws.ZONES)),
                draws.draw_containers(r, 1)[-1],
            ],
        )
    ]

    @dag(cache=True)
    def written():
        start = begin()
        look(values).after(start)
        look_at_hinted(*hinted).after(start)
        look([item], id="each").for_each(items).after(start)

    expected = {
        "look": call(look, values)[0],
        "look_at_hinted": call(look_at_hinted, *hinted)[0],
    }
    compare_every_way(
        written,
        expected
        | {f"each.{at}": call(look, [each])[0] for at, each in enumerate(items)},
    )


def convert_value(value):
    """`ctx.value` is documented to turn tuples into lists, and dates into text."""
    if isinstance(value, dict):
        return {convert_value(key): convert_value(each) for key, each in value.items()}
    if isinstance(value, list | tuple):
        return [*map(convert_value, value)]
    return value.isoformat() if isinstance(value, dt.date) else value


def passed_values(r):
    sources = draws.draw_values(r)
    items = draw_items(r, sources)
    scalars = [draw(r) for kind, draw in draws.SCALARS.items() if kind != "constant"]
    report = measure(scalars)

    @dag(cache=True)
    def passed():
        start, emitted = begin(), emit(sources)
        look([emitted[f"v{at}"] for at in range(len(sources))]).after(start)
        look([item], id="each").for_each(emit(items).all).after(start)
        look(emit([item]).for_each(items).v0, id="collected").after(start)
        measured = measure(scalars)
        look([measured[name] for name in report], id="reported").after(start)

    seen, each = (
        call(look, convert_value([*map(evaluate, listed)]))[0]
        for listed in (sources, items)
    )
    expected = {
        "look": seen,
        "collected": each,
        "reported": [*map(repr, report.values())],
    } | {f"each.{at}": [line] for at, line in enumerate(each)}
    for way, run in compare_every_way(passed, expected).items():
        compare(
            f"passed, {way}, values()", seen, [*map(repr, run.values("emit")["all"])]
        )
        numbers = [name for name, value in report.items() if not isinstance(value, str)]
        wanted, found = (
            [repr(own[name]) for name in numbers]
            for own in (report, run.metrics["measure"])
        )
        compare(f"passed, {way}, metrics", wanted, found)


def parameters(r):
    kinds = {
        "share": "whole float",
        "edge": "edge float",
        "count": "long integer",
        "text": "lookalike",
    }
    given = {name: evaluate(draws.SCALARS[kind](r)) for name, kind in kinds.items()}
    given |= {"listed": list(given.values()), "day": evaluate(draws.draw_date(r))}
    given["at"] = evaluate(draws.draw_time(r, r.choice(draws.ZONES[1:])))

    @dag(cache=True)
    def supplied(
        share: float,
        edge: float,
        count: int,
        text: str,
        listed: list,
        day: dt.date,
        at: dt.datetime,
        usual: float = 2.0,
    ):
        look_at_hinted(
            share, count, day, at, {"rest": [edge, text, listed, usual]}
        ).after(begin())

    @dag
    def parent():
        run_dag("supplied", given, output="look_at_hinted")

    share, edge, count, text, listed, day, at = given.values()
    at = at.astimezone(dt.UTC).replace(microsecond=at.microsecond // 1000 * 1000)
    seen, _ = call(
        look_at_hinted, share, count, day, at, {"rest": [edge, text, listed, 2.0]}
    )
    with contextlib.redirect_stderr(io.StringIO()) as said:
        compare_every_way(supplied, {"look_at_hinted": seen}, given)
    # The test and both submissions must say that they have converted the time.
    assert said.getvalue().count("the parameter at arrives in UTC") == 3, (
        said.getvalue()
    )
    compare(
        "child run",
        seen,
        client.run(parent, cache=False).wait(progress=False).values("supplied")["seen"],
    )


def cache_keys(r):
    """The second of two similar inputs must not get the cached result of the first."""
    number, day = r.randrange(2**60, 2**61, 1024), evaluate(draws.draw_date(r))
    values = [
        (1, 1.0),
        (number, number + 1),
        ({"a": 1, "b": 2}, {"b": 2, "a": 1}),
        ({"1": 0}, {1: 0}),
        ([1], (1,)),
        (str(day), day),
    ]
    frames = [
        [f"pd.DataFrame({{'x': [1, 2]}}, {index})" for index in ([3, 4], [4, 3])],
        [
            f"pd.DataFrame({{'x': pd.Categorical(['a', 'b'], {list(order)}, True)}})"
            for order in ("ab", "ba")
        ],
    ]
    for side in (0, 1):

        @dag(cache=True)
        def twins():
            for at, pair in enumerate(values):
                look([pair[side]], id=f"value_{at}")
            for at, pair in enumerate(frames):
                change(*make([pair[side]] * 4), ["rows"] * 4, False, id=f"frame_{at}")

        run = client.run(twins).wait(progress=False)
        for at, pair in enumerate(values):
            compare(
                "cache key",
                call(look, [pair[side]])[0],
                run.values(f"value_{at}")["seen"],
            )
        for at, pair in enumerate(frames):
            seen, _ = call(change, *make([pair[side]] * 4), ["rows"] * 4, False)
            compare("cache key", seen, run.values(f"frame_{at}")["seen"])


def convert_frame(rows):
    """By default a named index becomes a column, and only a column with gaps has a nullable type."""
    rows = rows.reset_index() if any(rows.index.names) else rows
    full = [
        name for name in ("Int64", "boolean") if name in rows and not rows[name].hasnans
    ]
    return rows.astype({name: rows[name].dtype.numpy_dtype for name in full})


def compare_chains(r, is_exact):
    sources = draws.draw_frames(r, is_exact)
    changes = iter(
        draws.deal(
            r,
            draws.CHANGES + (draws.EXACT_CHANGES if is_exact else []),
            3 * len(sources),
        )
    )
    chains = [
        (
            sources[at : at + 4],
            [
                ([next(changes) for _ in range(4)], r.choice(draws.DISTURBANCES))
                for _ in range(r.randint(2, 3) if IS_FULL else 1)
            ],
        )
        for at in range(0, len(sources), 4)
    ]

    @dag(cache=True, **({} if is_exact else {"frames": "plain"}))
    def chained():
        start = begin()
        for chain, (made, links) in enumerate(chains):
            frames = make(made, id=f"make_{chain}")
            for link, (applied, disturbance) in enumerate(links):
                frames = change(
                    *frames, applied, is_exact, disturbance, id=f"change_{chain}_{link}"
                ).after(start)

    expected = {}
    for chain, (made, links) in enumerate(chains):
        frames = make(made)
        for link, (applied, _) in enumerate(links):
            frames = frames if is_exact else map(convert_frame, frames)
            expected[f"change_{chain}_{link}"], frames = call(
                change, *frames, applied, is_exact
            )
    runs = compare_every_way(chained, expected)
    for at, source in enumerate(sources):
        read = {
            way: run.output(f"make_{at // 4}", at % 4).to_pandas()
            for way, run in runs.items()
        }
        wanted = describe_frame(evaluate(source) if is_exact else read["run"], is_exact)
        for way, rows in read.items():
            compare(
                f"{way}, to_pandas() of {source}",
                wanted,
                describe_frame(rows, is_exact),
            )


def plain_frames(r):
    compare_chains(r, is_exact=False)


def pandas_frames(r):
    compare_chains(r, is_exact=True)


def process_state(r):
    # There are more links than the worker has slots, so a reused process would be met again.
    links = [r.sample(draws.DISTURBANCES, len(draws.DISTURBANCES)) for _ in range(3)]

    @dag(cache=True)
    def disturbed():
        last = begin()
        roll(item).for_each(range(4)).after(last)
        for at, sources in enumerate(links):
            last = disturb(sources, id=f"disturb_{at}").after(last)

    untouched, rolled = call(disturb, [])[0], []
    for way, run in run_every_way(disturbed):
        rolled += [line for lines in run.values("roll")["rolled"] for line in lines]
        for at in range(len(links)):
            compare(
                f"disturbed, {way}, disturb_{at}",
                untouched,
                run.values(f"disturb_{at}")["seen"],
            )
    compare("the caller's process", untouched, call(disturb, [])[0])
    compare("repeated random numbers", sorted(set(rolled)), sorted(rolled))


# A definition, a statement at module level, and an expression that depends on that statement.
MODULE_CHANGES = [
    ("import rates_{n} as rates", "rates.VAT = {n}", "rates.VAT"),
    ("import rates_{n} as rates", "rates.BY_LAND.update(de={n})", "rates.BY_LAND"),
    ("class Limits: top = 0", "Limits.top = {n}", "Limits.top"),
    ("SIZES = [0]", "SIZES.append({n})", "SIZES"),
    ("import numpy as np", "np.random.seed({n})", "np.random.random()"),
    ("import os", "os.environ['SET_{n}'] = 'yes'", "os.environ.get('SET_{n}')"),
    (
        "import pandas as pd",
        "pd.set_option('display.width', {n})",
        "pd.get_option('display.width')",
    ),
]
MODULE = """from celeriac import StepContext, operator
{}
{}

@operator
def read(ctx: StepContext) -> None:
    ctx.value("seen", [repr({})])
"""


def module_changes(r):
    """Each change either takes effect, or a warning or an error names its line."""
    with tempfile.TemporaryDirectory() as folder:
        sys.path.append(folder)
        for parts, n in zip(
            MODULE_CHANGES, r.sample(range(100, 10_000), len(MODULE_CHANGES))
        ):
            Path(folder, f"rates_{n}.py").write_text("VAT = 0\nBY_LAND = {}\n")
            Path(folder, f"changed_{n}.py").write_text(
                MODULE.format(*parts).format(n=n)
            )
            importlib.invalidate_caches()
            read = importlib.import_module(f"changed_{n}").read
            seen, _ = call(read)

            @dag
            def changed():
                read()

            ways = {
                "run": lambda: client.run(changed).wait(progress=False),
                "test": changed.test,
            }
            for way, start in ways.items():
                with contextlib.redirect_stderr(io.StringIO()) as said:
                    try:
                        found = start().values("read")["seen"]
                    except DagError as error:
                        found = [str(error)]
                if not re.search(
                    rf"changed_{n}\.py(:|, line )3\b", said.getvalue() + found[0]
                ):
                    compare(f"{way}, {parts[1].format(n=n)}", seen, found)


seed, _size, *names = sys.argv[1:]
for name in names:
    (vars(idioms) | vars(walks) | vars(ports) | globals())[name](
        random.Random(f"{seed} {name}")
    )
if differences:
    sys.exit("\n".join([f"With TEST_SEED={seed} (- expected, + found):", *differences]))
