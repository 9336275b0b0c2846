"""Plays the ledger's weeks through the operators alone, which allows more of them. `pytest -s` prints the rates."""

import os
from collections import Counter

import pytest

from celeriac.errors import InvalidInput
from ledger_weeks import NAMES, NAMES_SET_ASIDE, list_weeks
from public_tables import TABLES
from takeover_trials import Version, deploy_frame, measure_loss

SEEDS = range(*map(int, os.environ.get("LEDGER_SEEDS", "0-4").split("-")))


def play(workspace, name, seed):
    table, serving, follows_spoilt = TABLES[name], None, False
    # A line cannot follow a season. It would be no better than the baseline, and is rightly held.
    learner = "forest" if table.kind == "timed" else ("forest", "linear")[(seed + seed // 2) % 2]
    options = {"is_regression": table.is_regression, "learner": learner}
    for number, week in enumerate(list_weeks(name, seed)):
        try:
            version = deploy_frame(workspace, week.rows, serving, is_timed=table.kind == "timed", **options)
        except InvalidInput as refusal:
            version = Version({}, [refusal.message])
        where = (name, seed, number, week.kind, options["learner"])
        if serving is None:
            serving = version
        elif version.objections:
            yield (
                "held spoilt" if week.is_spoilt else "locked out" if follows_spoilt else "held honest",
                (*where, version.objections),
            )
        else:
            ratio = measure_loss(version, week.probe) / measure_loss(serving, week.probe) if week.is_spoilt else 1
            yield (
                "served honest" if not week.is_spoilt else "harmful" if ratio > 1.05 else "harmless",
                (*where, round(ratio, 2)),
            )
            serving = version
        follows_spoilt = week.is_spoilt


@pytest.mark.parametrize("names", [NAMES, NAMES_SET_ASIDE], ids=["tuning", "set_aside"])
def test_spoilt_weeks_are_held_and_honest_ones_serve(workspace, names):
    outcomes = [each for name in names for seed in SEEDS for each in play(workspace, name, seed)]
    counts = Counter(outcome for outcome, _ in outcomes)
    print(dict(counts), *(each for each in outcomes if each[0] not in ("served honest", "held spoilt")), sep="\n")
    assert counts["harmful"] == counts["locked out"] == 0
    assert counts["held honest"] <= (counts["held honest"] + counts["served honest"]) / 20
