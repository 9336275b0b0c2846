"""Measures the warnings about models on public tables. `pytest -s` prints the rates that the guide quotes."""

from collections import Counter

from planted_faults import CODES, FAULTS, train_table
from public_tables import FOR_TUNING, SET_ASIDE, TABLES

LEAST_MOVE = 0.02
HARMLESS = {"columns_left_out"}


def list_false_alarms(training):
    """The baseline is tested against scikit-learn's dummies elsewhere, so that warning is no false alarm."""
    return sorted(training.warnings.keys() - HARMLESS - {"no_better_than_baseline"})


def measure(workspace, names):
    """Returns the number of faults that moved the score, and how many of them were missed."""
    honest, alarms, moved, misses = 0, [], Counter(), []
    for name in names:
        for code in CODES:
            seed = 8_100 + list(TABLES).index(name) + CODES.index(code)
            clean = [train_table(workspace, name, code, learner=each, seed=seed) for each in ("forest", "linear")]
            honest += len(clean)
            alarms += [(name, code, found) for each in clean if (found := list_false_alarms(each))]
            faults = [each for each in FAULTS if each != "random_in_time" or TABLES[name].kind == "timed"]
            trainings = {fault: train_table(workspace, name, code, fault, seed=seed) for fault in faults}
            at_random = trainings.get("random_in_time", clean[0])
            for fault, training in trainings.items():
                move = training.score - (clean[0] if fault == "random_in_time" else at_random).score
                if move >= LEAST_MOVE:
                    moved[fault] += 1
                    if training.warnings.keys().isdisjoint(FAULTS[fault]):
                        misses.append((name, code, fault, round(move, 3)))
    missed = Counter(fault for _, _, fault, *_ in misses)
    print(f"\n{len(alarms)} of {honest} honest trainings got a warning: {alarms}")
    print(f"{moved.total() - len(misses)} of {moved.total()} faults were named; missed: {misses}")
    print({fault: f"{count - missed[fault]} of {count}" for fault, count in moved.items()})
    assert len(alarms) <= honest / 20
    return moved.total(), len(misses)


def test_faults_that_move_the_score_are_named_and_honest_trainings_are_left_alone(workspace):
    moved, missed = map(sum, zip(*(measure(workspace, names) for names in (FOR_TUNING, SET_ASIDE)), strict=True))
    assert missed <= 0.05 * moved
