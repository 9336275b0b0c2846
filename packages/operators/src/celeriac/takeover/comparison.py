"""Compares a new version with the versions that the scheduler has pinned for its run."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property
from typing import Any

import numpy as np
import pandas as pd

from ..artifacts.copies import list_comparable
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..context import Context
from ..context.optional_checks import skip_on_error
from ..drift.score_histogram import ROWS, Sampler
from ..serving.check.check import runs_user_code
from ..serving.model_preparation import read_raw_table
from ..tabular.columns import decoded
from .columns import find_change
from .overlap import Side, match_rows
from .scores import FEWEST_ROWS, LEAST_LOSS, Duel, Scored, Skill, score
from .trainings import Answerer, Array, Rows, Training, has_logged_label

Finding = dict[str, str]
SCORED_ROWS, SCORED_ROWS_OF_OWN_CODE = 4_000, 1_000
# From here on, matching the rows would slow a training down noticeably.
LARGE_CELLS = 5_000_000
# A file is cut short if it has lost this share of the rows, and gained hardly any.
LOST_SHARE = 0.3
FAR_LABEL = 10
STRONG_SKILL = 0.9
# The errors of two periods, or of fits that end in different periods, differ by this share for no fault of the rows.
SEASONAL_LOSS = 0.3


def compare_with_pinned(
    ctx: Context, model: ModelArtifact, evaluated: str | None, sampler: Sampler
) -> dict[str, list[dict[str, Any]]]:
    """The first pin is the serving version. If that is in doubt, the second is the last sound one."""
    comparisons = []
    for pin in ctx.datasets.get("serving", {}).get("versions", []):
        findings: list[Finding] = []
        facts = {"is_scored": False}
        # A version that no longer loads must not keep its successor out. The registry then compares their metrics.
        with skip_on_error(f"the comparison with v{pin['version']}"):
            new, old = Training(ctx, model, evaluated, sampler), Training.load(ctx, pin["uri"], sampler)
            if is_same_model(new, old, sampler):
                facts["is_scored"] = True
            else:
                comparison = Comparison(new, old, f"v{pin['version']}")
                for finding in comparison.list_findings():
                    findings.append(finding)  # One by one, so that an error keeps the earlier ones.
                facts["is_scored"] = comparison.is_scored
                if not findings and comparison.explains_leak():
                    facts["explains_leak"] = True
            print(
                f"compared with v{pin['version']}: {'; '.join(each['message'] for each in findings) or 'no objection'}"
            )
        comparisons.append({"version": pin["version"], "findings": findings, **facts})
        if not findings:
            break
    return {"comparisons": comparisons} if comparisons else {}


def is_same_model(new: Training, old: Training, sampler: Sampler) -> bool:
    """Whether two large tables have like columns, and their models answer alike. Then no row needs to be matched."""
    if not _has_same_label(new, old) or any(each.served.model.is_uploaded for each in (new, old)):
        return False
    ours, theirs = read_raw_table(new.served.model), read_raw_table(old.served.model)
    names = [name for name in dict.fromkeys(new.columns + old.columns) if name in ours.schema.names]
    if ours.rows * len(names) < LARGE_CELLS or ours.rows < (1 - LOST_SHARE) * theirs.rows:
        return False
    for name in names:
        now, before = (_read_figures(each, name).get("std") or 0 for each in (ours, theirs))
        if not before / 1.5 <= now <= before * 1.5:
            return False
    rows = [Rows(ours, sampler(ours, names, [], ROWS)[:: max(1, ROWS // SCORED_ROWS)])]
    duel = Duel.of(score(new.served, rows, new.served), score(old.served, rows, new.served))
    return duel is not None and Scored(duel.new.answers, duel.old.answers).errors.mean() <= duel.old.errors.mean() / 100


def _has_same_label(new: Training, old: Training) -> bool:
    """An imported model names no label, and a prediction log calls every label alike. Either goes with any name."""
    models = new.served.model, old.served.model
    is_same_task = models[0].is_regression == models[1].is_regression and not any(m.is_clustering for m in models)
    named = {each.target for each in (new, old) if not has_logged_label(each.served.model)} - {None}
    return is_same_task and len(named) <= 1 and bool(new.target or old.target)


def _read_figures(table: TableArtifact, name: str | None) -> dict[str, Any]:
    figures: dict[str, Any] = next((each for each in table.sidecar["columns"] if each["name"] == name), {})
    return {key: value for key, value in figures.items() if isinstance(value, (int, float))}


class Comparison:
    def __init__(self, new: Training, old: Training, name: str) -> None:
        self._new, self._old, self._name = new, old, name
        self._ours, self._theirs = match_rows(new, old)
        self._names = list(dict.fromkeys(new.columns + old.columns))
        is_slow = any(runs_user_code(each.served.model, each.chain) for each in (new, old))
        self._most = SCORED_ROWS_OF_OWN_CODE if is_slow else SCORED_ROWS
        self._is_labelled = _has_same_label(new, old)
        self._labeller = new.served if new.target else old.served
        self.is_scored = False

    def list_findings(self) -> Iterator[Finding]:
        if not self._repairs_serving():
            for message in self._doubt_rows():
                yield {"code": "rows_in_doubt", "message": message}
        if duel := self._find_lost_duel():
            (metric, ours), (_, theirs) = duel.new.measure(), duel.old.measure()
            message = f"it is clearly worse than {self._name}: its {metric} is {_show(ours)}, against {_show(theirs)}"
            yield {"code": "worse_than_serving", "message": f"{message} on the same {len(duel.new.labels)} rows"}
        elif not self.is_scored and self._has_unrelated_answers():
            message = f"its answers for the sample have nothing in common with those of {self._name}"
            yield {"code": "rows_in_doubt", "message": message}

    def explains_leak(self) -> bool:
        """Whether the columns that seem to give the label away predicted it nearly as well for the serving version."""
        warnings = self._new.served.model.sidecar.get("warnings", [])
        columns = {name for each in warnings if each["code"] == "leaking_feature" for name in each.get("columns", [])}
        if not columns or not columns <= set(self._old.inputs) or self._earned is None:
            return False
        held_out = self._score_ours(self._new.judged, self._ours.is_held_out)
        is_strong = Skill.measure(self._earned, self._usual).value >= STRONG_SKILL
        return held_out is not None and is_strong and bool(10 * held_out.errors.mean() >= self._earned.errors.mean())

    def _repairs_serving(self) -> bool:
        """New rows that halve the error on rows which both tables share are not spoilt, however unusual they look."""
        if self._new.judged is not self._new.served:
            return False  # The evaluated model has not learnt the latest rows.
        on_shared = self._duel_on_theirs(self._theirs.is_unchanged)
        return on_shared is not None and on_shared.is_won(least_loss=1)

    def _doubt_rows(self) -> Iterator[str]:
        ours, theirs, is_new = self._ours, self._theirs, ~self._ours.is_known
        is_unseen = is_new if self._old.judged is not self._old.served else ~ours.is_fitted
        # The new rows may be those of several weeks, of which only the last is spoilt. Old rows may have new labels.
        tests = [(is_new, "new rows"), (ours.keep_last(is_new, 0.4), "last rows")]
        tests += [] if np.array_equal(is_new, is_unseen) else [(is_unseen, "unseen rows")]
        scored = [(self._score_ours(self._old.served, is_wanted), words) for is_wanted, words in tests]
        skills = [
            (each, Skill.measure(each, self._usual), words) for each, words in scored if each and len(self._usual)
        ]
        earned = self._earned and Skill.measure(self._earned, self._usual)
        is_degraded = earned is not None and any(skill.is_below(earned) for _, skill, _ in skills)
        changes = list(self._list_changed_columns(is_degraded))
        yield from changes[:3]
        for each, skill, words in [] if changes else skills:
            if skill.has_collapsed(earned) and self._has_error_risen(each):
                yield self._describe_collapse(each, words)
                break
        lost = np.count_nonzero(~theirs.is_known) - np.count_nonzero(is_new)
        if self._new.target and self._old.target and lost > LOST_SHARE * len(theirs.is_known) and is_new.mean() < 0.3:
            yield f"the table seems cut short: it lacks {np.mean(~theirs.is_known):.0%} of the rows of {self._name}"

    def _has_error_risen(self, scored: Scored) -> bool:
        """A default label can lower the error of a classifier, but only a higher error makes numbers suspect."""
        if self._earned is None or not self._old.served.model.is_regression:
            return True
        return bool(scored.errors.mean() > (1 + SEASONAL_LOSS) * self._earned.errors.mean())

    def _describe_collapse(self, scored: Scored, words: str) -> str:
        (metric, value), count = scored.measure(), len(scored.labels)
        if len(scored.labels.drop_duplicates()) == 1:
            return f"all {count} {words} have the same label, and {self._name} disagrees with it"
        earlier = self._earned and self._earned.measure()
        before = f", against {_show(earlier[1])} on its held-out rows" if earlier and earlier[0] == metric else ""
        return f"{self._name} collapses on the {count} {words}: its {metric} is {_show(value)}{before}"

    def _list_changed_columns(self, is_degraded: bool) -> Iterator[str]:
        # The sample of an import may be any part of its rows, so it is a standard only for another sample.
        is_sample = self._old.served.model.is_uploaded and not self._new.served.model.is_uploaded
        if is_sample or not (self._ours.parts and self._theirs.parts):
            return
        shared = list_comparable(*(part.table for part in self._ours.parts + self._theirs.parts))
        target = self._old.target if self._is_labelled and self._old.served.model.is_regression else None
        names = [name for name in dict.fromkeys([target, *self._old.inputs]) if name in shared]
        is_any = np.ones(len(self._ours.is_known), bool)
        before = _to_frame(self._theirs.take(names, ~self._theirs.is_held_out, ROWS), names)
        fresh, whole = (_to_frame(self._ours.take(names, each, ROWS), names) for each in (~self._ours.is_known, is_any))
        for name in names:
            for frame in (fresh, whole) if len(fresh) < len(whole) / 2 else (whole, fresh):
                is_whole = len(frame) == len(whole)
                if change := find_change(frame[name], before[name], is_degraded=is_degraded, is_whole=is_whole):
                    yield ("" if is_whole else f"in the {len(frame)} new rows, ") + f'the column "{name}" {change}'
                    break
            else:
                if name == target and self._find_largest(self._ours) > FAR_LABEL * self._find_largest(self._theirs) > 0:
                    yield f'the label "{name}" has values over {FAR_LABEL} times as large as any before'

    def _find_largest(self, side: Side) -> float:
        figures = [_read_figures(part.table, self._old.target) for part in side.parts]
        return float(max(abs(each.get(end, 0)) for each in figures for end in ("min", "max")))

    def _find_lost_duel(self) -> Duel | None:
        ours, new, old = self._ours, self._new, self._old
        if old.served.model.is_uploaded:
            return None  # It may have been trained on any of these rows.
        on_ours = self._duel_on_ours(new.judged, old.judged, ours.is_held_out & ~ours.is_fitted)
        # The world may have changed, so a model that wins on the latest rows may lose on those of the serving version.
        if on_ours and on_ours.is_won():
            return None
        duels = [each for each in (on_ours, self._duel_on_theirs(self._theirs.is_held_out)) if each]
        self.is_scored |= bool(duels)
        is_timed = new.judged is not new.served or old.judged is not old.served
        if duels and (joined := Duel.join(duels)).is_lost(SEASONAL_LOSS if is_timed else LEAST_LOSS):
            return joined
        # These are more rows. The new model has seen most of them, so a loss counts all the more.
        is_unseen = ~ours.is_known if old.judged is not old.served else ~ours.is_fitted
        favoured = self._duel_on_ours(new.served, old.served, is_unseen)
        return favoured if favoured and favoured.is_lost() else None

    def _duel_on_ours(self, new: Answerer, old: Answerer, is_wanted: Array) -> Duel | None:
        duel = Duel.of(self._score_ours(new, is_wanted), self._score_ours(old, is_wanted))
        self.is_scored |= duel is not None
        return duel

    def _score_ours(self, model: Answerer, is_wanted: Array) -> Scored | None:
        if not self._is_labelled:
            return None
        return score(model, self._ours.take(self._names, is_wanted, self._most), self._labeller)

    def _score_theirs(self, model: Answerer, is_wanted: Array) -> Scored | None:
        if not self._is_labelled or self._old.target is None:
            return None
        return score(model, self._theirs.take(self._names, is_wanted, self._most), self._old.served)

    def _duel_on_theirs(self, is_wanted: Array) -> Duel | None:
        is_wanted = is_wanted & self._theirs.is_held_out & ~self._theirs.is_fitted
        return Duel.of(self._score_theirs(self._new.judged, is_wanted), self._score_theirs(self._old.judged, is_wanted))

    @cached_property
    def _earned(self) -> Scored | None:
        return self._score_theirs(self._old.judged, self._theirs.is_held_out)

    @cached_property
    def _usual(self) -> pd.DataFrame:
        """The answers of the serving version for its own rows."""
        rows = self._theirs.take(self._names, np.ones(len(self._theirs.is_known), bool), SCORED_ROWS_OF_OWN_CODE)
        return _answer(self._old.served, rows)

    def _has_unrelated_answers(self) -> bool:
        """Without labels, the serving version's answers are the only standard for an imported model."""
        models = self._new.served.model, self._old.served.model
        if not models[0].is_uploaded or any(each.is_clustering or each.is_custom for each in models):
            return False
        side = self._ours if self._ours.parts else self._theirs
        rows = side.take(self._names, np.ones(len(side.is_known), bool), self._most)
        theirs, ours = _answer(self._old.served, rows).align(_answer(self._new.served, rows), join="inner")
        return len(ours) >= 10 * FEWEST_ROWS and Skill.measure(Scored(theirs, ours), ours).has_collapsed(None)


def _answer(model: Answerer, batches: list[Rows]) -> pd.DataFrame:
    answers = {number: model.answer(rows) for number, rows in enumerate(batches)}
    return pd.concat(answers).fillna(0.0) if answers else pd.DataFrame()


def _to_frame(batches: list[Rows], names: list[str]) -> pd.DataFrame:
    frames = [pd.DataFrame({name: decoded(rows.cells[name]).to_pandas() for name in names}) for rows in batches]
    return pd.concat(frames, ignore_index=True) if frames else pd.DataFrame(columns=names)


def _show(number: float) -> str:
    return f"{number:,.0f}" if number >= 1_000 else f"{number:.3g}"
