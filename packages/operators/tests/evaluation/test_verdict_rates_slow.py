"""Measures the false alarms and the hits of verdicts. `pytest -s` prints the rates that the guide quotes."""

from collections import Counter

import numpy as np
import pytest

from verdict_trials import (
    FAULTS,
    HONEST,
    JOINS,
    REGRESSIONS,
    check_honest,
    check_join_counts,
    is_named,
    load,
    run,
    warnings_of,
)

# No threshold was chosen on these seeds. If you change one, measure with others.
SEEDS = range(7_100, 7_120)


@pytest.mark.parametrize("name", HONEST)
def test_honest_data_gets_no_false_alarm(workspace, name):
    confirmed = sum(check_honest(workspace, name, seed) for seed in SEEDS)
    print(f"{name}: no false alarm in {len(SEEDS)} splits, and {confirmed} confirmed warnings")


def test_planted_faults_of_trainings_are_named(workspace):
    planted, named = Counter(), Counter()
    for name in ("breast_cancer", "digits", "credit", *REGRESSIONS):  # The others have too few rows to be judged.
        frame, is_regression = load(name).head(6_500), name in REGRESSIONS
        for fault in ("copy", "noisy_copy", "source", "shuffled") if is_regression else FAULTS:
            for seed in () if fault == "shuffled" and len(frame) < 500 else SEEDS[:3]:
                planted[fault] += 1
                named[fault] += is_named(workspace, frame, fault, seed, is_regression=is_regression)
    print(f"{named.total()} of {planted.total()} faults were named; missed: {dict(planted - named)}")
    assert named.total() >= 0.95 * planted.total()


@pytest.mark.parametrize("seed", SEEDS)
def test_faults_of_a_lookup_are_named_and_a_partial_lookup_is_not_one(workspace, seed):
    random = np.random.default_rng(seed)
    keys = [f"N{each}" for each in random.permutation(300)]
    left, cut = workspace.table({"key": random.choice(keys, 2_000)}), random.integers(50, 250)
    for right, expected in [
        (keys, []),
        (keys[: cut // 4], []),
        ([f"0{key}" for key in keys], ["join_matched_nothing"]),
        ([*map(str.lower, keys[:cut]), *keys[cut:]], ["join_keys_differ"]),
        ([*(f"{key} " for key in keys[:cut]), *keys[cut:]], ["join_keys_differ"]),
        (keys + keys[: cut // 25], ["join_repeats_rows"]),
    ]:
        joined = run(workspace, "join", left, workspace.table({"key": right}), keys=["key"], how="left")
        assert list(warnings_of(joined)) == expected


@pytest.mark.parametrize("how", JOINS)
def test_join_counts_equal_those_of_duckdb(workspace, how):
    for seed in SEEDS:
        check_join_counts(workspace, how, seed)
