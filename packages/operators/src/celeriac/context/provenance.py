"""The part of `ctx` that derives an output's lineage and inherited facts from the inputs."""

from __future__ import annotations

import re
from typing import Any, cast

from ..artifacts import lineage, tables
from ..artifacts.inherited_notes import inherit_marks, inherit_notes
from ..errors import ArtifactNotFound
from . import leakage, review
from .inputs import InputContext
from .optional_checks import skip_on_error

EVALUATIONS = re.compile(r"algo_(local|dc)_(model|model_2c|model_mc|regression)_eval")


class ProvenanceContext(InputContext):
    def _inherited(self, names: list[str]) -> dict[str, Any]:
        source = next((s for s in self._manifest["inputs"] if not self.is_skipped(s["index"])), None)
        if source is None or source["type"] != "Table" or not self.has_input(source["index"]):
            return {}
        return tables.inherit_facts(self.table(source["index"]), names)

    def _inherit_notes(self, names: list[str]) -> dict[str, Any]:
        used = [*self._transforms, *(each for (_, kind), each in self._opened.items() if kind == "Transform")]
        making = (self.algo_name, self.params, self._input_sidecars("Table"), used, names)
        return inherit_notes(*making) | inherit_marks(*making)

    def _input_sidecars(self, *kinds: str) -> list[dict[str, Any]]:
        sidecars = []
        for spec in self._manifest["inputs"]:
            port, kind = spec["index"], spec["type"]
            uris = [each["uri"] for each in self._inputs.get(str(port)) or [] if each.get("uri") and kind in kinds]
            is_one_table = kind == "Table" and len(uris) == 1
            sidecars += [self.table(port).sidecar] if is_one_table else map(tables.read_sidecar, uris)
        return [sidecar for sidecar in sidecars if sidecar.get("type") in kinds]

    def _steps(self, *kinds: str) -> list[lineage.Step]:
        return [step for sidecar in self._input_sidecars(*kinds) for step in lineage.steps_of(sidecar)]

    def _record_fit(self, *, is_model: bool) -> dict[str, Any]:
        """Notes that this operator learns from its first table. Returns the lineage of what it has fitted."""
        for table in self._input_sidecars("Table")[:1]:
            rows = lineage.rows_of(table)
            step = leakage.fitted_step(self.operator_id, self.algo_name, self.params, rows, is_model=is_model)
            self._fitted = [cast(lineage.Step, {**step, **self.learning})]
        return {"lineage": {"steps": lineage.merge_steps([*self._steps("Table", "Transform", "Model"), *self._fitted])}}

    def _table_lineage(self, names: list[str]) -> dict[str, Any]:
        # A custom feature step may learn from the labels without writing a transform.
        is_supervised = self._manifest.get("category") == "feature" and self.params.get("y_col") is not None
        if (is_supervised or self.learning) and not self._fitted and sum(map(len, self._inputs.values())) == 1:
            self._record_fit(is_model=False)
        steps = lineage.merge_steps([*self._steps("Table", "Transform", "Model"), *self._fitted])
        return lineage.table_lineage(self.operator_id, self._input_sidecars("Table"), names, steps)

    def _warn_of_leakage(self) -> None:
        """Checks every operator that measures against labels. Cross-validation checks its folds itself."""
        if self._manifest.get("category") != "evaluate" or "y_col" not in self.params or "refit_steps" in self.params:
            return
        for table in self._input_sidecars("Table")[:1]:
            steps, label = self._steps("Table", "Model"), self.params["y_col"]
            for code, message in leakage.find_in_evaluation(lineage.rows_of(table), steps, label):
                self.warn(code, message)
                self.review.settle(review.CHECKED, review.OVERLAP)
                self.review.settle(review.PRECEDED, review.COPIES, review.TIME)
            is_evaluation = EVALUATIONS.fullmatch(self.algo_name) is not None
            if not self.skips_verdicts and (is_evaluation or "model" in table):
                if self.ports("inputs")[0]["type"] == "Table":
                    self._compare_with_training()
                if is_evaluation:
                    self.conclude_review()

    @skip_on_error("the comparison with the training rows")
    def _compare_with_training(self) -> None:
        from .seen_rows import find_model, judge_seen_rows

        scored, reason = self.table(0), "no known model"
        try:
            if model := find_model(scored, self.params.get("pre_col") or scored.sidecar.get("prediction_column")):
                facts = model.sidecar
                unknown = "imported model" if "imported" in facts else "not recorded in training"
                is_spark = "_dc_" in facts.get("algorithm", "")
                self.review.settle(facts.get("leak_check", "on Spark" if is_spark else unknown), review.LEAKS)
                if any(each["code"] in ("leaking_feature", "nearly_perfect") for each in facts.get("warnings", [])):
                    self.review.perfect_score = None
                if review.OVERLAP not in self.review.checks:
                    judge_seen_rows(self, scored, model)
        except ArtifactNotFound:
            reason = "the training rows were deleted"
        self.review.settle(reason, review.LEAKS, review.OVERLAP, review.COPIES, review.TIME)

    def conclude_review(self) -> None:
        """Warns of a perfect score that nothing else explains, and says what was checked."""
        causes = ("leaking_feature", "leakage", "evaluated_on_training_rows", "copied_rows", "split_ignores_time")
        if self.review.perfect_score and not any(map(self.has_warned, causes)):
            self.warn(
                "nearly_perfect",
                f"{self.review.perfect_score}, which is rare on real data. Check that the label is not computed from "
                "the features, and that all of them are known at prediction time.",
            )
        print(line := self.review.describe())
        self.value("checked", line)

    def _created_by(self) -> dict[str, Any]:
        names = ("run_id", "operator_id", "attempt", "algo_name")
        return {"created_by": {name: getattr(self, name) for name in names}}
