"""The part of `ctx` that derives an output's lineage and inherited facts from the inputs."""

from __future__ import annotations

from typing import Any, cast

from ..artifacts import lineage, tables
from ..artifacts.inherited_notes import inherit_marks, inherit_notes
from . import leakage
from .inputs import InputContext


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
            findings = list(leakage.find_in_evaluation(lineage.rows_of(table), steps, label))
            if not findings and "model" in table and self.ports("inputs")[0]["type"] == "Table":
                from .seen_rows import find_seen_rows

                findings += find_seen_rows(self.table(0), table["model"], self.run_id)
            for code, message in findings:
                self.warn(code, message)

    def _created_by(self) -> dict[str, Any]:
        names = ("run_id", "operator_id", "attempt", "algo_name")
        return {"created_by": {name: getattr(self, name) for name in names}}
