"""The trainer that the parameter `algorithm` names, and the parameters that its fits get."""

from __future__ import annotations

from typing import Any

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..context import Context, Reporter
from ..errors import did_you_mean
from ..execution.scratch import Reference, Scratch
from ..learning.default_features import default_features
from ..learning.own_preparation import list_gappy
from ..learning.training import choose_positive, guessed_task
from ..learning.verdicts import judge_training
from ..manifests import params, registry
from ..manifests.plain_names import find_full_name
from ..tabular.columns import count_labels, is_numeric, numeric_names, require

COLUMN_PARAMS = ("x_cols", "y_col", "pre_value", "weight_col")
SELECTING = ("algo_local_param_search", "algo_local_compare_models")


class Trainer:
    def __init__(self, ctx: Context) -> None:
        self._ctx = ctx
        trainers = {each["algo_name"]: each for each in registry.manifests(include_hidden=True) if is_trainer(each)}
        # A parameter of the DAG may bring a plain name, which the plan could not resolve.
        self.name = find_full_name(ctx.params["algorithm"], trainers.values())
        if self.name not in trainers:
            names = [*trainers, *(each["plain_name"] for each in trainers.values() if "plain_name" in each)]
            raise ctx.invalid("algorithm", f'"{self.name}" is no local trainer{did_you_mean(self.name, names)}')
        self.schema: dict[str, Any] = trainers[self.name]["params"]
        self._known: dict[str, Any] = self.schema["properties"]
        for place in ("params", "space"):
            for name in set(COLUMN_PARAMS).intersection(ctx.params.get(place, {})):
                raise ctx.invalid(place, f"{name} is a parameter of this operator itself; move it there")
        named = [ctx.params["y_col"], ctx.params["weight_col"], *(ctx.params["x_cols"] or [])]
        require(ctx.table(0).schema.empty_table(), filter(None, named))
        columns = {name: ctx.params[name] for name in COLUMN_PARAMS if ctx.params[name] is not None}
        if "y_col" not in self._known:
            columns.pop("y_col", None)
        group, features = ctx.params["group_col"], ctx.params["x_cols"]
        if features == [group]:
            raise ctx.invalid("x_cols", f'has only the group column "{group}", which is never a feature')
        present = ctx.table(0).schema.names
        self._identifying = set() if features else set(present) - set(default_features(ctx, present))
        self._fixed = columns | ctx.params["params"]
        # The trainer may be given its features by name, although the user has named none.
        preparing = {"prepares": True, "named": features, "gappy": list_gappy(ctx.table(0))}
        self._defaults = preparing if ctx.defaults.get("prepares") else None
        self.has_classes = self._settle_task() == "classification"
        self._settle_positive()

    def _settle_positive(self) -> None:
        """The rarer label is chosen once, so that all folds measure the same one."""
        own = self._ctx.params
        if (
            own.get("rare_positive")
            and self.has_classes
            and own["pre_value"] is None
            and "rare_positive" in self._known
        ):
            counts = count_labels(self._ctx.table(0).read([own["y_col"]]).column(0))
            if len(counts) == 2 and self._fixed.get("rare_positive") is not False:
                self._fixed["pre_value"] = choose_positive(self._ctx, sorted(counts), None, counts)

    def judge_table(self) -> None:
        """Looks for leaks and similar labels once. The fits skip that."""
        own, table = self._ctx.params, self._ctx.table(0)
        if own["y_col"] is not None and "y_col" in self._known:
            unused = {own["weight_col"], *self._identifying}
            names = self._features(table) or [name for name in table.schema.names if name not in unused]
            judge_training(self._ctx, names, is_regression=not self.has_classes)

    def _settle_task(self) -> str | None:
        """`auto` is decided once, because a fold with fewer distinct values could decide otherwise."""
        target = self._ctx.params["y_col"]
        if target is None or self.name == "algo_local_model_linear":
            return None
        task = self._fixed.get("task", self._known.get("task", {}).get("default"))
        if task not in (None, "auto"):
            return task
        guessed = guessed_task(self._ctx.table(0).read([target]), target)
        if task == "auto":
            self._fixed["task"] = guessed
        return guessed

    def check(self, candidate: dict[str, Any]) -> None:
        """Raises InvalidParams for what the trainer's manifest refuses."""
        params.prepare(self.name, self.schema, self._fixed | candidate)

    def fit(
        self, scratch: Scratch, table: Reference, candidate: dict[str, Any], report: Reporter | None = None
    ) -> ModelArtifact:
        """The final fit has a `report`. Trials have none, and one thread each, since they run side by side."""
        given = self._fixed | candidate
        if "x_cols" in self._known and (names := self._features(TableArtifact(table["uri"]))) is not None:
            given["x_cols"] = names
        if report is None and "n_jobs" in given:
            given["n_jobs"] = 1
        passed = ("columns_left_out",) if report else ()
        made = scratch.run(self.name, given, table, report=report, warnings=passed, defaults=self._defaults)
        return ModelArtifact(made["0"]["uri"])

    def _features(self, table: TableArtifact) -> list[str] | None:
        """None leaves the choice to the trainer."""
        own, present = self._ctx.params, table.schema.names
        if own["x_cols"] is not None:
            # One-hot encoding makes no column for a value that the training part of a fold lacks.
            return [name for name in own["x_cols"] if name in present and name != own["group_col"]]
        # A time that is a number may be a feature like any other, but no trainer takes dates.
        time = own["time_col"]
        left_out = [
            own["group_col"],
            time if time in present and not is_numeric(table.schema.field(time).type) else None,
        ]
        others = (own["y_col"], own["weight_col"], *left_out, *self._identifying)
        if "y_col" not in self._known:
            return numeric_names(table.schema.empty_table(), without=others)
        return [name for name in present if name not in others] if set(left_out) & set(present) else None


def is_trainer(manifest: dict[str, Any]) -> bool:
    is_local_trainer = manifest.get("category") == "train" and manifest.get("executor") == "local"
    gives_model = [port["type"] for port in manifest["outputs"][:1]] == ["Model"]
    return is_local_trainer and gives_model and manifest["algo_name"] not in SELECTING
