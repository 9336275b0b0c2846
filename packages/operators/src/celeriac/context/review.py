"""What the checks of a training or an evaluation have covered, so that silence is not taken for approval."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

BASELINE, LEAKS, OVERLAP, COPIES, TIME = "baseline", "leaks", "overlap", "copies", "time"
CHECKED, SAMPLED = "", "in a sample"
FAILED, PRECEDED, TOO_LARGE = "failed, see the log", "another warning comes first", "too many cells"


class ScoredRows(NamedTuple):
    """Lets a check measure some of the evaluated rows."""

    compute_losses: Callable[[], Any]  # Gives an array with each row's error.
    measure: Callable[[Any], dict[str, Any]]  # Takes a mask of rows.


@dataclass
class Review:
    # Each check is CHECKED or SAMPLED, or has the reason why it did not run. One that raised an error has no entry.
    checks: dict[str, str] = field(default_factory=dict)
    scored: ScoredRows | None = None
    # A score that is too good, in words. It gets a warning only if no other one explains it.
    perfect_score: str | None = None

    def settle(self, state: str, *checks: str) -> None:
        """Records the state of those checks that have none yet."""
        self.checks = dict.fromkeys(checks, state) | self.checks

    def describe(self) -> str:
        by_state: dict[str, list[str]] = {CHECKED: []}
        for name in (BASELINE, LEAKS, OVERLAP, COPIES, TIME):
            state = self.checks.get(name, FAILED)
            is_sampled = state == SAMPLED
            by_state.setdefault(CHECKED if is_sampled else state, []).append(f"{name} {state}" if is_sampled else name)
        done = ", ".join(by_state.pop(CHECKED)) or "nothing"
        skipped = "; ".join(f"{', '.join(names)} ({reason})" for reason, names in by_state.items())
        return f"Checked: {done}." + (f" Not checked: {skipped}." if skipped else "")
