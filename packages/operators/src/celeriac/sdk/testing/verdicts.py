"""Lifts and silences verdicts as the engine does. Twin of `verdicts/result-verdicts.ts` in core."""

from __future__ import annotations

from ...shared_tables import VERDICTS
from ..graph import Node
from .local_run import Outcome


def settle_verdicts(node: Node, outcome: Outcome) -> None:
    """Drops the silenced verdicts, and gives the operator the first one of each kind among its items."""
    written = node.details.get("silence") or []
    silenced = [code for code in ([written] if isinstance(written, str) else written) if code in VERDICTS]
    warnings = [each for each in outcome.result.pop("warnings", []) if each["code"] not in silenced]
    for item in outcome.items or []:
        settle_verdicts(node, item)
        for warning in item.result.get("warnings", []):
            if warning["code"] in VERDICTS and all(each["code"] != warning["code"] for each in warnings):
                warnings.append(warning)
    if warnings:
        outcome.result["warnings"] = warnings
