"""How often the warning `out_of_range` names changed units and honest rows. Run it with -s to see the rates."""

from collections import Counter

import numpy as np
import pytest

from celeriac.drift.bins import choose_cuts, describe_range
from celeriac.serving.input_warnings import find_limits
from public_tables import FOR_TUNING, SET_ASIDE, TABLES, load_table


def flag(trained, asked, *, is_old=False):
    trained = trained[np.isfinite(trained)]
    facts = {"cuts": choose_cuts(trained).tolist()} if is_old else describe_range(trained, {})
    low, high = find_limits({"rows": len(trained), **facts}) or (-np.inf, np.inf)
    return (asked < low) | (asked > high)


def measure(names, rows, *, is_old=False):
    """Each table counts alike. A changed unit is named if any of 20 rows gets the warning."""
    honest, named = {}, Counter()
    for name in names:
        table = load_table(name, 30_000).drop(columns="y").select_dtypes("number")
        if table.empty:
            continue
        shares = []
        for seed in range(5):
            cut = int(0.7 * len(table))
            random = np.random.default_rng(seed)
            order = np.arange(len(table)) if TABLES[name].kind == "timed" else random.permutation(len(table))
            trained, asked = np.sort(random.permutation(order[:cut])[:rows]), order[cut:]
            warned = np.zeros(len(asked), bool)
            for values in table.to_numpy(float).T:
                warned |= flag(values[trained], values[asked], is_old=is_old)
                if len(np.unique(values[trained])) > 20:  # Codes and flags have no unit.
                    some = values[random.choice(asked, 20)]
                    named["all"] += 1
                    named["times 1000"] += flag(values[trained], some * 1000, is_old=is_old).any()
                    if np.nanmax(np.abs(values)) < 60:
                        named["small"] += 1
                        named["plus 273"] += flag(values[trained], some + 273.15, is_old=is_old).any()
            shares.append(warned.mean())
        honest[name] = float(np.mean(shares))
    rates = np.mean([*honest.values()]), named["times 1000"] / named["all"], named["plus 273"] / named["small"]
    worst = {name: round(1000 * share, 1) for name, share in honest.items() if share > 0.001}
    print(f"\n{rows=} {is_old=}: honest {rates[0]:.5f} {worst}, times 1000 {rates[1]:.3f}, plus 273 {rates[2]:.3f}")
    return rates


@pytest.mark.parametrize("names", [FOR_TUNING, SET_ASIDE], ids=["tuning", "aside"])
def test_changed_units_are_named_and_honest_rows_are_not(names):
    full, small, old = measure(names, 20_000), measure(names, 50), measure(names, 20_000, is_old=True)
    assert max(full[0], small[0], old[0]) <= 0.001
    assert min(full[1:]) >= 0.85


@pytest.mark.parametrize("rows", [30, 300, 10_000])
def test_heavy_tails_and_growing_numbers_get_no_warning(rows):
    random = np.random.default_rng(rows)
    draws = {
        "lognormal": lambda count: random.lognormal(0, 2, count),
        "pareto": lambda count: random.pareto(1.2, count),
        "student": lambda count: random.standard_t(2, count),
        "mostly zero": lambda count: random.exponential(50, count) * (random.random(count) < 0.1),
        "rarely negative": lambda count: random.normal(2.5, 1, count),
    }
    rates = {name: np.mean([flag(draw(rows), draw(2000)).mean() for _ in range(200)]) for name, draw in draws.items()}
    print(f"\n{rows=}", {name: round(1000 * float(rate), 2) for name, rate in rates.items()})
    assert np.mean([*rates.values()]) <= 0.001
    steps = np.arange(10.0 * rows)
    for grown in (steps, steps // 7, 1.7e9 + 3600 * steps, random.exponential(9, len(steps)).cumsum()):
        assert not flag(grown[:rows], grown[rows:]).any()
