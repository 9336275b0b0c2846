"""What every fitted transform can do."""

from __future__ import annotations

import abc
from collections.abc import Iterable, Iterator
from typing import Any, ClassVar

import pyarrow as pa

from ..tabular.columns import require

# A column that is needed: {"dtype": logical type, "nullable": whether missing values are dealt with}
Need = dict[str, Any]

# A class enters itself here when its module is imported.
KINDS: dict[str, type[Transform]] = {}


class Transform(abc.ABC):
    """A fitted transform: immutable, defined by `kind` and the JSON object `state`."""

    kind: ClassVar[str]

    def __init_subclass__(cls) -> None:
        if "kind" in vars(cls):
            KINDS.setdefault(cls.kind, cls)

    def __init__(self, state: dict[str, Any]) -> None:
        self.state = state

    @abc.abstractmethod
    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        """The transformed table.

        Serving: columns that are absent are left alone (a request brings only what the model needs) and rows are
        never dropped. Otherwise an absent column raises InvalidInput.
        """

    @abc.abstractmethod
    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        """The input columns from which the output columns `needed` can be computed, in the same order."""

    def requires_unlabelled(self, needed: dict[str, Need], label: str | None) -> dict[str, Need]:
        """As `requires`, for rows to predict: without inputs that serve only the model's `label` column."""
        return self.requires(needed)

    def load(self) -> None:  # noqa: B027  most transforms have nothing to load
        """Does the slow part of a first `apply` ahead of it."""

    @property
    @abc.abstractmethod
    def columns(self) -> list[str]:
        """Input columns this transform reads."""

    @property
    def is_by_column(self) -> bool:
        """True where each entry of the state's `columns` only replaces its own column, and so can be applied alone."""
        return False

    @property
    def is_streamable(self) -> bool:
        """True where `apply_batches` gives the same rows as `apply`. The state then has an entry for each column."""
        return self.is_repeatable

    @property
    def is_repeatable(self) -> bool:
        """True where a view may apply it at every read: it is cheap, keeps all rows, and computes each row by itself.

        Views are stored, so a later version and another processor must compute the same bits from the same state.
        """
        return False

    def apply_batches(self, batches: Iterable[pa.Table]) -> Iterator[pa.Table]:
        return map(self.apply, batches)

    def narrow(self, specs: list[dict[str, Any]]) -> Transform:
        """The transform for these entries of the state's `columns` only."""
        return type(self)(self.state | {"columns": specs})

    def list_outputs(self, spec: dict[str, Any]) -> list[str]:
        """The columns that an entry of the state's `columns` makes."""
        return [spec["name"]]

    def may_change(self, spec: dict[str, Any], kind: pa.DataType, nulls: int) -> bool:
        """False where the entry is certain to do nothing to a column of this type with so many missing values."""
        return True

    def derive_statistics(self, spec: dict[str, Any], before: dict[str, Any]) -> dict[str, Any] | None:
        """The statistics of the entry's one output, where those of its input determine them and no row can fail."""
        return None

    def _present(self, table: pa.Table, serving: bool) -> list[dict[str, Any]]:
        specs = self.state["columns"]
        if not serving:
            require(table, [spec["name"] for spec in specs])
            return specs
        present = set(table.column_names)
        return [spec for spec in specs if spec["name"] in present]


def merged(needs: Iterable[tuple[str, Need]]) -> dict[str, Need]:
    """The needs by column. A column may be needed in several ways, and then the stricter need holds."""
    out: dict[str, Need] = {}
    for name, need in needs:
        out[name] = need | {"nullable": need["nullable"] and out.get(name, need)["nullable"]}
    return out
