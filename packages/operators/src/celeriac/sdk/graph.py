"""The graph that a `@dag` function builds as it calls operators."""

from __future__ import annotations

import enum
import inspect
import itertools
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Literal, NoReturn, Self, TypedDict, TypeVar, Unpack

from .errors import DagError, Json
from .expressions import Expression, omit_none, to_json
from .frames import Dataset
from .inputs.arguments import ArgumentWriter
from .inputs.keywords import refuse_unknown

if TYPE_CHECKING:
    from .capture.bundle import Bundle
    from .packing.selection import Packed

Condition = Expression | str | bool
# A number is in seconds.
Duration = str | float | timedelta
_Steps = TypeVar("_Steps", bound="Step | Sequence[Step]")


class Settings(TypedDict, total=False):
    """The keys of an operator in docs/reference/document-format.md."""

    retries: int | Mapping[str, Any]
    retry_delay: Duration
    timeout: Duration
    on_timeout: Literal["fail", "skip"]
    allow_failure: bool | Literal["items"]
    cleans_up: list[str]
    cache: bool
    materialize: bool
    sensitive: bool | Literal["inputs"]
    silence: str | list[str]
    lock: str
    pool: str
    priority: int
    resources: Mapping[str, Any]
    conf: Mapping[str, str | float | bool]
    executor: str
    platform: str
    trigger_rule: Literal[
        "all_success",
        "all_done",
        "one_success",
        "none_failed",
        "none_failed_min_one_success",
        "unless_failed",
        "one_failed",
        "always",
        "finally",
    ]


@dataclass(frozen=True)
class Port:
    name: str
    types: tuple[str, ...]
    is_required: bool = True
    container: str = "pandas"  # What a Python operator gets for a table.


@dataclass(eq=False)
class Node:
    """One operator. The ports are None for a custom algorithm whose manifest only the server has."""

    details: Json
    inputs: Sequence[Port] | None
    outputs: Sequence[Port] | None
    bundle: Bundle | None = None
    id: str = ""
    line: int | None = None
    # By input port: the upstream operator and its output port.
    sources: dict[int, tuple[Node, int]] = field(default_factory=dict)
    # A sentence for each argument or item that arrives as another type.
    changes: list[str] = field(default_factory=list)
    # If it returns any value: the names of its outputs and values, in the order in which they are unpacked.
    returns: Sequence[str] = ()
    # The type hint of the argument that gets a whole item.
    item_hint: object = None
    # The working folder of a command.
    folder: Packed | None = None


class Step:
    """An operator of a DAG, or one of its outputs. It holds no data.

    Unpack it to get its outputs, or pick one as `step.report` or `step[1]`. Any other name is one of its values,
    such as a metric. Use that in `when`, as an argument of a later step, or in an f-string.
    """

    def __init__(self, node: Node, port: int | None = None) -> None:
        self._node = node
        self._port = port

    def options(self, **settings: Unpack[Settings]) -> Self:
        """Sets how the operator runs, as in `.options(retries=2, timeout="1h")`."""
        self._node.details |= check_settings(settings)
        return self

    def after(self, *steps: Step | Iterable[Step]) -> Self:
        """Makes the operator wait for steps, or lists of steps, that pass it no data. `a >> b` is `b.after(a)`."""
        known = self._node.details.setdefault("depends_on", [])
        known[:] = dict.fromkeys([*known, *(step._node.id for step in _list_steps(steps))])
        return self

    def __rshift__(self, later: _Steps) -> _Steps:
        for step in _list_steps(later):
            step.after(self)
        return later

    def __lshift__(self, earlier: _Steps) -> _Steps:
        self.after(earlier)
        return earlier

    def __rrshift__(self, earlier: Sequence[Step]) -> Self:
        return self.after(earlier)

    def __rlshift__(self, later: Sequence[Step]) -> Self:
        self.__rshift__(later)
        return self

    def for_each(self, items: Iterable[object] | Expression | Dataset, *, max_active: int | None = None) -> Self:
        """Repeats the operator for each `item` of a list, or each row of a table.

        Its tables are appended, and its values become lists.
        A task, wait, command or HTTP call gets the output `table`, with a row of values for each item.
        """
        if "for_each" in self._node.details:
            raise DagError(f"{self._node.id} has a for_each already; to nest lists, repeat a run_dag(…)")
        if is_dataset(items) or (isinstance(items, Step) and not isinstance(items, ValueStep)):
            items = _list_rows(items)
        given = list(items) if isinstance(items, Iterator | enum.EnumMeta) else items
        if self._node.details.get("algo_name") == "python" and not self._node.details.get("params", {}).get("script"):
            listed, types = ArgumentWriter(self._node.changes).write_items(given, self._node.item_hint)
            if types:
                self._node.details.setdefault("python_types", {})["for_each"] = types
        else:
            listed = to_json(given, "for_each")
        if not isinstance(items, Expression) and not isinstance(listed, list):
            raise DagError(f"for_each takes a list, a parameter or a value of a step, not a {type(items).__name__}")
        self._node.details |= omit_none({"for_each": listed, "max_active": to_json(max_active, "max_active")})
        details = self._node.details
        # The server gives the table to `command:` and `http:`, but not to the algorithms that they stand for.
        if (kind := details.get("algo_name", "").removeprefix("algo_local_")) in ("command", "http"):
            del details["algo_name"]
            details[kind] = details.pop("params", {})
        if "algo_name" not in details:
            self._node.outputs = [Port("table", ("Table",))]
        return self

    def __getitem__(self, key: int | str) -> Any:
        node = self._node
        names = [port.name for port in node.outputs or ()]
        if not isinstance(key, int | str):
            raise DagError(f"{node.id} holds no data yet, so nothing can be selected; move this code into an @operator")
        if isinstance(key, int) and 0 <= key < len(node.returns):
            key = node.returns[key]
        if isinstance(key, int):
            if key < 0 or (node.outputs is not None and key >= len(names)):
                raise DagError(f"{node.id} has no output {key}; it has {', '.join(names) or 'none'}")
            return Step(node, key)
        if key in names:
            return Step(node, names.index(key))
        return ValueStep(node, key) if key in node.returns else _refer_to(node, key)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return self[name]

    def __setitem__(self, key: object, value: object) -> NoReturn:
        raise DagError(f"{self._node.id} holds no data yet, so nothing can be assigned; do that in an @operator")

    def __iter__(self) -> Iterator[Step]:
        if self._node.outputs is None:
            raise DagError(f"the outputs of {self._node.id} are not known here; pick them as step[0] and step[1]")
        return (self[index] for index in range(len(self._node.returns or self._node.outputs)))

    def __len__(self) -> NoReturn:
        raise _NoLength(f"{self._node.id} holds no data yet; for the rows of its table, write .rows")

    def __bool__(self) -> bool:
        return True

    def __repr__(self) -> str:
        return f"<step {self._node.id}>"


class _NoLength(DagError, TypeError):
    """Also a TypeError, because `list(step)` asks for the length first and expects that error."""


class ValueStep(Step, Expression):
    """A step that returns a value. It stands for that value as an argument, in `when` and in an f-string."""

    def __init__(self, node: Node, name: str) -> None:
        Step.__init__(self, node)
        vars(self).update(vars(_refer_to(node, name)))

    def __getitem__(self, key: object) -> Any:
        return Step.__getitem__(self, key) if isinstance(key, str) else Expression.__getitem__(self, key)

    __hash__ = object.__hash__
    __bool__, __iter__, __len__ = Expression.__bool__, Expression.__iter__, Expression.__len__
    __repr__ = Expression.__repr__


def _refer_to(node: Node, key: str) -> Expression:
    name = f"{node.id}.{key}"
    sql = name if re.fullmatch(r"[A-Za-z_]\w*\.[A-Za-z_]\w*", name) else f'"{name}"'
    return Expression(sql, is_name=True, reference=f"operators.{name}")


def _list_steps(given: object) -> list[Step]:
    if isinstance(given, Step):
        return [given]
    if not isinstance(given, Iterable) or isinstance(given, str | Expression):
        refuse_order(given)
    return [step for each in given for step in _list_steps(each)]


def refuse_order(given: object, _other: object = None) -> NoReturn:
    name = getattr(given, "__name__", None)
    advice = f"; call it first, as in {name}()" if name else ""
    raise DagError(f"after(), >> and << take what other operators returned, not {given!r:.80}{advice}")


def _list_rows(table: object) -> Expression:
    """Adds the `values` operator that turns a table into a list."""
    if (graph := building.get()) is None:
        raise DagError("for_each adds to a DAG; call it inside a @dag function")
    source = table._node if isinstance(table, Step) else None
    if source and source.outputs is not None and not any("Table" in port.types for port in source.outputs):
        raise DagError(f"for_each takes a list or one table, and {source.id} has no table; pick one of its values")
    name = f"{source.id}_rows" if source else "rows"
    node = Node({"algo_name": "values"}, [Port("table", ("Table",))], [])
    graph.add(name, node, {0: table}, None, None)
    return _refer_to(node, "items")


class Graph:
    def __init__(self, filename: str) -> None:
        from .capture.compilation import Compilation

        self.compilation = Compilation()
        self.nodes: dict[str, Node] = {}
        self.filename = filename
        self._readers: dict[object, Step] = {}

    def add(self, name: str, node: Node, inputs: Mapping[int, object], id: str | None, when: object) -> Step:
        """`inputs` has the user's argument for each port. The id is `name` by default, numbered if it is taken."""
        for index, value in inputs.items():
            if value is not None:
                node.sources[index] = self._find_source(value, name, node.inputs[index] if node.inputs else None)
        for index, port in enumerate(node.inputs or ()):
            if port.is_required and index not in node.sources:
                raise DagError(f"{name} needs its input {port.name}, a {' or '.join(port.types)}")
        if id is not None and (not isinstance(id, str) or id in self.nodes):
            raise DagError(f"the id {id!r} is taken or is no string; give each operator its own")
        numbered = itertools.chain([name], (f"{name}_{number}" for number in itertools.count(2)))
        node.id = id or next(each for each in numbered if each not in self.nodes)
        if when is not None:
            if not isinstance(when, Condition):
                raise DagError(f"when takes a condition such as report.auc > 0.75, not a {type(when).__name__}")
            node.details["when"] = when.sql if isinstance(when, Expression) else str(when)
        for found in re.finditer(r"<step ([^>]+)>", str(node.details)):
            if found[1] in self.nodes:
                raise DagError(f"a text holds the whole step {found[1]}; pick one of its values, as in {{step.rows}}")
        frame: Any = inspect.currentframe()
        while frame is not None and frame.f_code.co_filename != self.filename:
            frame = frame.f_back
        node.line = frame and frame.f_lineno
        self.nodes[node.id] = node
        return ValueStep(node, node.returns[0]) if len(node.returns) == 1 else Step(node)

    def _find_source(self, value: object, name: str, port: Port | None) -> tuple[Node, int]:
        if is_dataset(value):
            key = to_json(value, "a data set")
            if key not in self._readers:
                reader = Node({"algo_name": "read_file", "params": {"dataset": key}}, [], [Port("table", ("Table",))])
                self._readers[key] = self.add("read_file", reader, {}, None, None)
            value = self._readers[key]
        what = f"an input of {name}" if port is None else f"the input {port.name} of {name}"
        if not isinstance(value, Step):
            is_frame = type(value).__name__ == "DataFrame"
            advice = "pass client.upload(frame) instead" if is_frame else "pass parameters by name"
            if port is not None and port.types == ("Files",):
                advice = "hint a path on the worker as str, or send the file along with @operator(files=[…])"
            raise DagError(f"{what} takes a step or a data set, not a {type(value).__name__}; {advice}")
        if isinstance(value, ValueStep):
            raise DagError(
                f"{what} takes an output, but {value.sql} is a value; pass it to a parameter with a type hint"
            )
        source = value._node
        if self.nodes.get(source.id) is not source:
            raise DagError(f"{what} got {source.id}, which belongs to another DAG")
        if value._port is not None or source.outputs is None or port is None:
            return source, value._port or 0
        fitting = [index for index, output in enumerate(source.outputs) if output.types[0] in port.types]
        if len(fitting) == 1:
            return source, fitting[0]
        outputs = ", ".join(f"{output.name} ({output.types[0]})" for output in source.outputs) or "no outputs"
        advice = "; unpack them, as in `train, test = ops.split(rows)`" if fitting else ""
        raise DagError(f"{what} takes one {' or '.join(port.types)}, but {source.id} has {outputs}{advice}")


building: ContextVar[Graph | None] = ContextVar("building", default=None)


def is_dataset(value: object) -> bool:
    return isinstance(value, Dataset) or (isinstance(value, Expression) and value.is_dataset)


def check_settings(settings: Mapping[str, object]) -> Json:
    """The server only warns of an unknown key, but in Python that is a mistake."""
    refuse_unknown(settings, Settings, "there is no setting {}; there are {}")
    return {name: to_json(value, name) for name, value in settings.items()}
