"""The curves from one sort are exactly scikit-learn's."""

import numpy as np
import pytest
from sklearn.metrics import average_precision_score, precision_recall_curve, roc_curve

from celeriac.evaluation.ranking import Ranking


@pytest.mark.parametrize("rows", [2, 3, 1_000])
@pytest.mark.parametrize("decimals", [0, 2, 15])
@pytest.mark.parametrize("is_weighted", [False, True])
def test_the_points_are_those_of_scikit_learn(rows, decimals, is_weighted):
    random = np.random.default_rng(rows)
    score = random.random(rows).round(decimals)
    truth = np.r_[True, False, random.random(rows - 2) < 0.2 + score[2:] / 2]
    weights = np.r_[1, 2, random.random(rows - 2) * (random.random(rows - 2) < 0.8)] if is_weighted else None
    ranking = Ranking(truth, score, weights)
    assert ranking.order.tolist() == np.argsort(-score, kind="stable").tolist()
    precision, recall, _ = precision_recall_curve(truth, score, sample_weight=weights)
    expected = [*roc_curve(truth, score, sample_weight=weights), recall[::-1], precision[::-1]]
    assert [each.tolist() for each in (*ranking.roc, *ranking.recall_precision)] == [each.tolist() for each in expected]
    assert ranking.average_precision == average_precision_score(truth, score, sample_weight=weights)


def test_a_score_that_is_no_number_is_refused():
    with pytest.raises(ValueError, match="NaN"):
        Ranking(np.array([True, False]), np.array([0.5, np.nan]), None)
