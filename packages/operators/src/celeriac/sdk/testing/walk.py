"""Visits each operator once, after those that it depends on. There are no retries, timeouts, queues or caches."""

from __future__ import annotations

import datetime as dt
import json
from bdb import BdbQuit
from collections.abc import Callable, Collection, Mapping
from functools import partial
from typing import Any

import yaml
from threadpoolctl import threadpool_limits

from ...connections import Definition
from ...errors import InvalidParams, OperatorError
from ...manifests import registry
from ...storage import uris
from ...values.forms import decode, encode
from ..documents import Document
from ..errors import CeleriacError, Json
from ..graph import Node
from .attempts import Attempts, find_manifest
from .local_run import LocalRun, Outcome, StoredAnswers
from .order import Order
from .references import REFERENCE, Filler, find_owner, read_condition, to_plain
from .run_values import RunValues
from .skips import Skip, resolve_skips
from .supplied import Inputs, add_values
from .verdicts import settle_verdicts
from .workspace import Workspace

_GAP_REASON = "the item that it stands for was skipped, failed or gave no value"


class ItemsFailed(OperatorError):
    code = "TASK_ITEMS_FAILED"


class Walk:
    def __init__(
        self,
        document: Document,
        parameters: Mapping[str, Any],
        inputs: Mapping[Any, Any],
        interval: tuple[dt.datetime, dt.datetime] | None,
        connections: Mapping[str, Definition],
        writable: Collection[str],
    ) -> None:
        registry.forget_user_algorithms()
        content = yaml.safe_load(document.source)
        self._document, self._name, self._nodes = document, content["name"], document.nodes
        supplied = Inputs(self._nodes, content.get("parameters", {}), parameters, inputs)
        self._fixed = RunValues(content, supplied.parameters, interval)
        self._order = Order(self._nodes)
        self._workspace = Workspace([node.bundle for node in self._nodes.values() if node.bundle], self._fixed.context)
        defaults = {"frames": content.get("frames", "pandas"), "list_answers": True}
        names = {name.lower() for name in ([writable] if isinstance(writable, str) else writable)}
        self._attempts = Attempts(self._workspace, supplied, defaults, connections, names, self._nodes)
        self._outcomes: dict[str, Outcome] = {}
        for node in self._nodes.values():
            if source := self._find_source(node.details.get("for_each")):
                self._workspace.item_lists.setdefault(source[0], []).append(source[1])

    def run(self) -> LocalRun:
        # Workers use one thread, and sums that are split among threads round differently.
        with threadpool_limits(1):
            for name in self._order.sort():
                outcome = self._outcomes[name] = self._visit(self._nodes[name])
                settle_verdicts(self._nodes[name], outcome)
                if self._nodes[name].details.get("allow_failure") is True:
                    outcome.facts["allow_failure"] = True
        answers = StoredAnswers(self._name, list(self._outcomes.values()), self._workspace)
        return LocalRun(answers, self._document)

    def _visit(self, node: Node) -> Outcome:
        if "when" in node.details:
            name, obstacle = f"{node.id}.when", self._order.find_obstacle(node, self._outcomes, is_condition=True)
            guard = (
                Outcome(name, obstacle) if obstacle else _settle(name, partial(self._evaluate_condition, name, node))
            )
            self._outcomes[name] = guard
            if guard.state != "succeeded":
                return Outcome(node.id, "skipped" if guard.state == "skipped" else "upstream_failed")
        if obstacle := self._order.find_obstacle(node, self._outcomes):
            return Outcome(node.id, obstacle)
        if "for_each" not in node.details:
            return self._attempt(node.id, node, {})
        items: list[Outcome] = []
        outcome = _settle(node.id, partial(self._repeat, node, items))
        outcome.items = items
        outcome.hides_gaps = _allows_item_failure(node)
        if outcome.state == "failed" and items:
            outcome.result, outcome.hides_gaps = _list_values({"metrics": {"items": len(items)}}, items), True
        return outcome

    def _attempt(self, name: str, node: Node, scope: Json) -> Outcome:
        node, wired = resolve_skips(node, self._find_skip), {}
        for port, (source, index) in node.sources.items():
            outcome = self._outcomes[source.id]
            if (output := outcome.result.get("outputs", {}).get(str(index))) or outcome.state == "skipped":
                wired[str(port)] = [{"uri": output["uri"], "type": output["type"]}] if output else []
        return _settle(
            name,
            partial(
                self._attempts.run, name, node, wired, partial(self._look_up, scope=scope, drops_gaps=_drops_gaps(node))
            ),
        )

    def _evaluate_condition(self, name: str, node: Node) -> Json:
        expression, names = read_condition(node.details["when"])
        values, metrics = dict(self._fixed.typed), {}
        for source in map(self._outcomes.__getitem__, self._order.upstream[node.id]):
            metrics[source.id] = source.result.get("metrics", {}) if source.state == "succeeded" else None
            for key in source.result.get("values", ()) if source.state == "succeeded" else ():
                if f"{source.id}.{key}" in names:
                    value = self._look_up(f"operators.{source.id}.{key}")
                    values[f"{source.id}.{key}"] = {"type": "json", "value": value}
        expression = Filler(self._look_up, keeps_floats=False).fill(expression, {"contentMediaType": "application/sql"})
        params = {"expression": expression, "values": values, "metrics": metrics}
        return self._workspace.execute(name, "algo_local_condition", params)

    def _repeat(self, node: Node, items: list[Outcome]) -> Json:
        """Appends the outcome of each item to `items`, and returns the result of the whole."""
        written = decode(node.details["for_each"], node.details.get("python_types", {}).get("for_each"))
        listed, gaps = self._read_list(written)
        if not isinstance(listed, list):
            raise InvalidParams(f"for_each needs a list; got {listed!r:.80}")
        for index, value in enumerate(listed):
            name = f"{node.id}.{index}"
            if index in gaps:
                items.append(Outcome(name, "skipped", {"skipped": _GAP_REASON}))
            else:
                items.append(self._attempt(name, node, {"item": value}))
            items[-1].facts = {"item": {"of": node.id, "index": index, "value": to_plain(value)}}
        failed = [each for each in items if each.state == "failed"]
        if failed and not (_allows_item_failure(node) and any(each.state == "succeeded" for each in items)):
            raise ItemsFailed(f"{len(failed)} of {len(items)} items failed, first {failed[0].id}: {failed[0].error}")
        if all(each.state == "skipped" for each in items):
            return {"skipped": "every item was skipped" if items else "the list is empty"}
        metrics = {"items": len(items)} | ({"failed_items": len(failed)} if _allows_item_failure(node) else {})
        return _list_values(self._append_tables(node, listed, items) | {"metrics": metrics}, items)

    def _read_list(self, written: Any) -> tuple[Any, set[int]]:
        """The list of a `for_each`, and its gaps if it is the list of another one."""
        if (source := self._find_source(written)) is None:
            return Filler(partial(self._look_up, drops_gaps=True)).fill(written), set()
        owner, key = source
        return self._read_value(owner, key), self._outcomes[owner].list_gaps(key)

    def _find_source(self, written: object) -> tuple[str, str] | None:
        """The operator and the name of its value, if `written` is nothing but a reference to that."""
        whole = REFERENCE.fullmatch(written) if isinstance(written, str) else None
        area, _, name = whole[2].partition(".") if whole and not whole[1] else ("", "", "")
        owner = find_owner(name, self._nodes) if area == "operators" else None
        return None if owner is None else (owner, name.removeprefix(f"{owner}."))

    def _find_skip(self, written: object) -> Skip:
        if (source := self._find_source(written)) is None or self._outcomes[source[0]].state != "skipped":
            return None
        return "for_each" if "for_each" in self._nodes[source[0]].details else "branch"

    def _append_tables(self, node: Node, listed: list[Any], items: list[Outcome]) -> Json:
        ports = {port for each in self._nodes.values() for source, port in each.sources.values() if source is node}
        if not ports:
            return {}
        entries = [
            {
                "index": index,
                "item": listed[index],
                "outputs": each.result.get("outputs", {}),
                "values": each.read_values(),
            }
            for index, each in enumerate(items)
            if each.state == "succeeded"
        ]
        path = self._workspace.create_path()
        path.write_text(json.dumps({"ports": sorted(ports), "items": encode(entries)[0]}))
        return self._workspace.execute(node.id, "algo_local_collect", {"list_uri": uris.from_path(path)})

    def _look_up(self, reference: str, scope: Json | None = None, drops_gaps: bool = False) -> Any:
        area, _, name = reference.partition(".")
        if area in ("parameters", "run"):
            return self._fixed.look_up(reference)
        if area == "item":
            if not scope:
                raise InvalidParams(f"{reference} is known only within a for_each")
            return _pick(scope, reference, reference)
        if (owner := find_owner(name, self._nodes)) is None:
            raise InvalidParams(f"{reference} names no operator of this DAG")
        key, source = name.removeprefix(f"{owner}."), self._outcomes[owner]
        value = self._read_value(owner, key)
        if not isinstance(value, list) or not (gaps := source.list_gaps(key)):
            return value
        good = [each for index, each in enumerate(value) if index not in gaps]
        return good if drops_gaps or source.hides_gaps else value

    def _read_value(self, owner: str, key: str) -> Any:
        source, reference = self._outcomes[owner], f"operators.{owner}.{key}"
        if source.state == "skipped" and "for_each" in self._nodes[owner].details:
            return 0 if key in ("items", "failed_items") else []
        if source.state != "succeeded" and not (source.state == "failed" and source.hides_gaps):
            raise InvalidParams(f"{reference} is missing, because that operator's state is {source.state}")
        return _pick(source.read_values(), key, reference)


def _allows_item_failure(node: Node) -> bool:
    return bool(node.details.get("allow_failure") == "items")


def _drops_gaps(node: Node) -> bool:
    """Code may pair a list with another by position. Other operators would take a null for an argument."""
    name = find_manifest(node.details.get("algo_name", "")).get("algo_name", "")
    if "task" in node.details or name in ("algo_local_python", "algo_dc_python"):
        return False
    is_custom = "algo_name" in node.details and not (name and registry.is_builtin(name))
    return not is_custom or node.details.get("params", {}).get("connection") is not None


def _list_values(result: Json, items: list[Outcome]) -> Json:
    rows = [each.read_values() for each in items]
    names = dict.fromkeys(name for row in rows for name in row)
    return add_values(result, {name: [row.get(name) for row in rows] for name in names})


def _pick(values: object, name: str, reference: str) -> Any:
    """A name with dots leads into mappings, unless a value has that very name."""
    named = {str(key): value for key, value in values.items()} if isinstance(values, dict) else {}
    first, _, rest = name.partition(".")
    if name not in named and first not in named:
        raise InvalidParams(f"{reference} is missing; there are {', '.join(list(named)[:20]) or 'no values'}")
    return named[name] if name in named else _pick(named[first], rest, reference)


def _settle(name: str, compute: Callable[[], Json]) -> Outcome:
    """A mistake in the test itself, or quitting the debugger, ends the test even if the DAG allows failures."""
    try:
        result = compute()
    except (CeleriacError, BdbQuit):
        raise
    except Exception as error:
        if isinstance(error.__context__, BdbQuit):
            raise error.__context__ from None
        return Outcome(name, "failed", error=error)
    return Outcome(name, "skipped" if "skipped" in result else "succeeded", result)
