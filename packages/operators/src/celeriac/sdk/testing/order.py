"""Decides which operators run, and in which order. The differential test holds these rules to packages/core."""

from __future__ import annotations

import graphlib
from collections.abc import Mapping

from ..errors import DagError
from ..graph import Node
from .local_run import Outcome
from .references import find_owner, list_references, read_condition


class Order:
    def __init__(self, nodes: Mapping[str, Node]) -> None:
        self._nodes = nodes
        self._referred = {name: self._list_referred(node) for name, node in nodes.items()}
        self.upstream = {name: self._list_upstream(node) for name, node in nodes.items()}
        cleanups = [name for name, node in nodes.items() if node.details.get("trigger_rule") == "finally"]
        behind = set(cleanups)
        for name in self.sort():
            if behind.intersection(self.upstream[name]):
                behind.add(name)
        for name in cleanups:
            if not nodes[name].sources and not nodes[name].details.get("depends_on"):
                self.upstream[name] += [each for each in nodes if each not in behind]

    def sort(self) -> list[str]:
        try:
            return list(graphlib.TopologicalSorter(self.upstream).static_order())
        except graphlib.CycleError as cycle:
            raise DagError(
                f"the operators {', '.join(cycle.args[1][1:])} wait for each other; remove an after()"
            ) from None

    def find_obstacle(self, node: Node, outcomes: Mapping[str, Outcome], *, is_condition: bool = False) -> str | None:
        """The state that the operator, or its condition, ends in without running. None means that it runs."""
        states = {name: outcomes[name].state for name in self.upstream[node.id]}
        rule = node.details.get("trigger_rule", "all_success")
        referred = [] if is_condition else self._referred[node.id]
        read = [] if is_condition else [*referred, *(source.id for source, _ in node.sources.values())]

        def is_excused(name: str) -> bool:
            return states[name] == "failed" and self._nodes[name].details.get("allow_failure") is True

        def count_as(name: str) -> str:
            if not is_excused(name) or rule == "one_failed":
                return states[name].removeprefix("upstream_")
            return "skipped" if name in read or "approval" in self._nodes[name].details.get("wait", ()) else "succeeded"

        # A condition takes over the rule of its operator.
        is_ruled = is_condition or "when" not in node.details or rule == "all_success"
        if is_ruled and (obstacle := _apply_rule(rule, set(map(count_as, self.upstream[node.id])))):
            return obstacle

        def lacks_value(reference: str) -> bool:
            if (name := find_owner(reference, self._nodes)) is None:
                return False
            if rule in ("finally", "all_done") and states[name] != "succeeded" and outcomes[name].hides_gaps:
                return reference.removeprefix(f"{name}.") not in outcomes[name].read_values()
            return is_excused(name) or (states[name] == "skipped" and rule == "finally")

        return "skipped" if not is_condition and any(map(lacks_value, _list_values(node))) else None

    def _list_referred(self, node: Node) -> list[str]:
        return [owner for name in _list_values(node) if (owner := find_owner(name, self._nodes))]

    def _list_upstream(self, node: Node) -> list[str]:
        _, names = read_condition(node.details.get("when", ""))
        return [
            *(source.id for source, _ in node.sources.values()),
            *node.details.get("depends_on", ()),
            *self._referred[node.id],
            *(owner for name in names if (owner := find_owner(name, self._nodes))),
        ]


def _list_values(node: Node) -> list[str]:
    names = [name.partition(".") for name in list_references(node.details)]
    return [rest for scope, _, rest in names if scope == "operators"]


def _apply_rule(rule: str, seen: set[str]) -> str | None:
    failure = "upstream_failed" if "failed" in seen else None
    obstacles = {
        "all_success": failure or ("skipped" if "skipped" in seen else None),
        "one_success": None if "succeeded" in seen else failure or "skipped",
        **dict.fromkeys(
            ["none_failed", "none_failed_min_one_success"], failure or (None if "succeeded" in seen else "skipped")
        ),
        "unless_failed": failure,
        "one_failed": None if failure else "skipped",
        **dict.fromkeys(["all_done", "always", "finally"]),
    }
    if rule not in obstacles:
        raise DagError(f"there is no trigger_rule {rule}; there are {', '.join(obstacles)}")
    return obstacles[rule] if seen else None
