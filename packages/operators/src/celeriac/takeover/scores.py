"""Tests on the errors of models. The error of a row is squared, which for probabilities gives the Brier score."""

from __future__ import annotations

from typing import Any, NamedTuple

import numpy as np
import pandas as pd

from .trainings import Answerer, Array, Rows

FEWEST_ROWS, BLOCKS = 10, 6
# A difference is clear beyond this many standard errors, and matters beyond this share of the error.
CLEAR, LEAST_LOSS = 3, 0.02
# A model has collapsed if less than this share of its skill is left, and the fall exceeds this many standard errors.
SKILL_LEFT, CLEAR_FALL = 0.5, 2.5
# A weaker model cannot judge rows. This much is expected of one whose skill was never measured.
LEAST_SKILL = 0.2


class Scored(NamedTuple):
    """Labels and answers of the same rows, with the same columns."""

    labels: pd.DataFrame
    answers: pd.DataFrame

    @property
    def errors(self) -> pd.Series[Any]:
        return ((self.labels - self.answers) ** 2).sum(axis=1)

    def measure(self) -> tuple[str, float]:
        """The metric that people know."""
        if list(self.labels) == ["value"]:
            return "RMSE", float(self.errors.mean() ** 0.5)
        is_positive = self.labels.iloc[:, 0] == 1
        positives, negatives = is_positive.sum(), (~is_positive).sum()
        if self.labels.shape[1] == 2 and positives and negatives:
            ranks = self.answers.iloc[:, 0].rank()[is_positive].sum()
            return "AUC", float((ranks - positives * (positives + 1) / 2) / (positives * negatives))
        return "accuracy", float((self.labels.idxmax(axis=1) == self.answers.idxmax(axis=1)).mean())

    def keep(self, index: pd.Index[Any]) -> Scored:
        return Scored(self.labels.loc[index], self.answers.loc[index])


def score(model: Answerer, batches: list[Rows], labeller: Answerer) -> Scored | None:
    """None if too few rows have both an answer and a label. `labeller` knows how the rows' own DAG makes the label."""
    labels, answers = (
        pd.concat({number: read(rows) for number, rows in enumerate(batches)}) if batches else pd.DataFrame()
        for read in (labeller.read_labels, model.answer)
    )
    if len(labels) < FEWEST_ROWS or len(answers) < FEWEST_ROWS:
        return None
    labels, answers = labels.align(answers, join="inner", axis=0)
    labels, answers = labels.align(answers, join="outer", axis=1)
    return Scored(labels.fillna(0.0), answers.fillna(0.0)) if len(labels) >= FEWEST_ROWS else None


class Duel(NamedTuple):
    """The new and the serving model on the same rows."""

    new: Scored
    old: Scored

    @classmethod
    def of(cls, new: Scored | None, old: Scored | None) -> Duel | None:
        if new is None or old is None or len(both := new.labels.index.intersection(old.labels.index)) < FEWEST_ROWS:
            return None
        return cls(new.keep(both), old.keep(both))

    @classmethod
    def join(cls, duels: list[Duel]) -> Duel:
        def stack(parts: list[Scored]) -> Scored:
            return Scored(*(pd.concat([each[n] for each in parts], ignore_index=True).fillna(0.0) for n in (0, 1)))

        return cls(stack([each.new for each in duels]), stack([each.old for each in duels]))

    def is_lost(self, least_loss: float = LEAST_LOSS) -> bool:
        """Whether the new model is clearly worse."""
        new, old = self.new.errors.to_numpy(), self.old.errors.to_numpy()
        (metric, ours), (_, theirs) = self.new.measure(), self.old.measure()
        # Class weights change the probabilities on purpose, and leave the model as good as it was.
        if metric != "RMSE" and ours >= theirs:
            return False
        differences = [new - (1 + least_loss) * old]
        if metric == "RMSE" and new.mean() > 2 * old.mean():
            differences.append(new**0.5 - old**0.5)  # A few enormous errors hide in the spread of their squares.
        return any(each.mean() > CLEAR * _standard_error(each) for each in differences)

    def is_won(self, least_loss: float = LEAST_LOSS) -> bool:
        return Duel(self.old, self.new).is_lost(least_loss)


class Skill(NamedTuple):
    """The share of errors that a model avoids, compared with giving its usual answers to rows at random.

    Labels that have nothing to do with the inputs give 0, however the model is calibrated. A season that moves the
    labels and the answers together does not lower it.
    """

    value: float
    error: float

    @classmethod
    def measure(cls, scored: Scored, usual: pd.DataFrame) -> Skill:
        usual = usual.reindex(columns=scored.labels.columns, fill_value=0.0)
        guessed = (((scored.labels - usual.mean()) ** 2).sum(axis=1) + usual.var(ddof=0).sum()).to_numpy()
        errors = scored.errors.to_numpy()
        if not guessed.any():
            return cls(0.0, 0.0)
        share = errors.sum() / guessed.sum()
        return cls(1 - share, _standard_error(errors - share * guessed) / guessed.mean())

    def is_below(self, earned: Skill) -> bool:
        return bool(earned.value - self.value > CLEAR_FALL * np.hypot(earned.error, self.error))

    def has_collapsed(self, earned: Skill | None) -> bool:
        if earned is None:
            return self.value < LEAST_SKILL / 4 and self.is_below(Skill(LEAST_SKILL, 0))
        return earned.value > LEAST_SKILL and self.value < SKILL_LEFT * earned.value and self.is_below(earned)


def _standard_error(values: Array) -> float:
    """Neighbours in time have similar errors, so the spread between blocks of rows counts if it is larger."""
    blocks = np.array([block.mean() for block in np.array_split(values, BLOCKS)])
    return float(max(each.std(ddof=1) / len(each) ** 0.5 for each in (values, blocks)))
