"""Turns the `inputs` of `Dag.test` into data sets, and into the results of operators that a test does not run."""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

import cloudpickle
import numpy as np
import pandas as pd

from ...dataframes.polars_frames import is_polars
from ...errors import InvalidParams, did_you_mean
from ...steps.returned import take_values
from ...values import Values
from ...values.forms import decode, encode
from ..errors import CeleriacError, Json
from ..frames import Dataset
from ..graph import Node, Port
from ..outputs import Output
from ..results.loaded_models import find_copy
from .local_run import StoredAnswers
from .run_values import RUN_ID
from .workspace import Workspace

# Supplied frames pass through a Python operator, so that they are converted like any frame that one returns.
_RETURN_PICKLE = "import pandas\ndef run(inputs, params): return pandas.read_pickle(params['path'])"


class Inputs:
    """`datasets` has frames and paths by name or id, and `results` has stand-ins by the id of an operator or item."""

    def __init__(
        self, nodes: Mapping[str, Node], declared: Json, parameters: Mapping[str, Any], inputs: Mapping[Any, Any]
    ) -> None:
        self.parameters = dict(parameters)
        self.datasets: dict[str, Any] = {}
        self.results: Json = {}
        tables = {name: value for name, value in parameters.items() if isinstance(value, pd.DataFrame)}
        params = [node.details.get("params", {}) for node in nodes.values()]
        values = [each.get("dataset", each.get("data_id")) for each in params]
        values += [parameters.get(name, each.get("default")) for name, each in declared.items()]
        named = {value for value in values if isinstance(value, str)}
        for key, value in inputs.items():
            owner, _, index = str(key).rpartition(".")
            if isinstance(key, Dataset | int):
                self.datasets[str(key.id if isinstance(key, Dataset) else key)] = value
            elif key in nodes or (index.isdecimal() and owner in nodes and "for_each" in nodes[owner].details):
                self.results[key] = value
            elif declared.get(key, {}).get("type") == "integer":
                tables[key] = value
            elif key in named:
                self.datasets[key] = value
            else:
                advice = did_you_mean(str(key), nodes) or f"; use a data set or its id, or one of {', '.join(nodes)}"
                raise CeleriacError(f"inputs has {key!r}, which is no operator of the DAG{advice}")
        self.parameters |= {name: self.add_dataset(table) for name, table in tables.items()}

    def add_dataset(self, data: object) -> int:
        """Returns an id that is unlikely to be one that the DAG names."""
        dataset_id = 2_000_000_000 + len(self.datasets)
        self.datasets[str(dataset_id)] = data
        return dataset_id


def suggest_result(node: Node) -> str:
    if "task" in node.details or node.returns:
        return "its_result"
    kinds = {"Table": "frame", "Report": "metrics", "Files": "path", "Object": "an_object", "Model": "loaded_model"}
    parts = [kinds.get(port.types[0], "output_of_another_test") for port in _list_ports(node, 1)]
    return f"({', '.join(parts)})" if len(parts) > 1 else parts[0] if parts else "{}"


def store_result(name: str, node: Node, given: Any, workspace: Workspace, frames: Json) -> Json:
    """`given` is what a task or a function with values returns. Otherwise it has the outputs, and a dict of values."""
    if "task" in node.details:
        return add_values({}, _check_values({"result": given, **(given if isinstance(given, dict) else {})}))
    parts = list(given) if isinstance(given, tuple) else [] if given is None else [given]
    if [port.types for port in node.outputs or ()] == [("Object",)]:  # It may itself be a tuple.
        parts = [given]
    if node.returns:
        try:
            rest, named = take_values(given, list(node.returns), [(port.name, "") for port in node.outputs or ()])
        except InvalidParams:
            raise CeleriacError(f"inputs needs a tuple of {', '.join(node.returns)} for {name}") from None
        parts = [*rest, named]
    ports = _list_ports(node, sum(not isinstance(part, Mapping) for part in parts))
    values = parts.pop() if len(parts) > len(ports) else {}
    if len(parts) != len(ports) or not isinstance(values, Mapping) or not all(map(_fits, parts, ports)):
        raise CeleriacError(
            f'inputs has a {type(given).__name__} for {name}; write {{"{name}": {suggest_result(node)}}}'
        )
    result: Json = {"outputs": {}}
    copies = {at: copy for at, part in enumerate(parts) if "Model" in ports[at].types and (copy := find_copy(part))}
    if own := [index for index, part in enumerate(parts) if not isinstance(part, Output) and index not in copies]:
        returned = [Path(parts[at]).absolute() if "Files" in ports[at].types else parts[at] for at in own]
        (path := workspace.create_path()).write_bytes(cloudpickle.dumps(returned if own[1:] else returned[0]))
        outputs = [{"name": ports[index].name, "type": ports[index].types[0]} for index in own]
        params = {"code": _RETURN_PICKLE, "params": {"path": str(path)}, "inputs": [], "outputs": outputs}
        result = workspace.execute(name, "algo_local_python", params | frames)
        result["outputs"] = {str(index): result["outputs"][str(at)] for at, index in enumerate(own)}
    for index, part in enumerate(parts):
        if isinstance(part, Output):
            result["outputs"][str(index)] = {"type": part.type, "uri": part._view["uri"]}
    for index, copy in copies.items():
        result["outputs"][str(index)] = {"type": "Model", "uri": copy.store(workspace.create_path())}
    values = {**values, **({"run_id": RUN_ID} if "run" in node.details else {})}
    return add_values(result, _check_values(values, workspace.item_lists.get(name, ())))


def add_values(result: Json, values: Json) -> Json:
    earlier = result.get("values", {})
    plain, form = encode(decode(result.get("metrics", {}) | earlier, result.get("values_form")) | values)
    return result | {"values": {name: plain[name] for name in earlier | values}, "values_form": form}


def _check_values(given: Json, item_lists: Collection[str] = ()) -> Json:
    values = Values(item_lists)
    for name, value in given.items():
        values.set(str(name), value)
    return values.by_name


def _list_ports(node: Node, tables: int) -> list[Port]:
    """A child run may have no table, and only the server knows the ports of some custom algorithms."""
    if node.outputs is None or "output" in node.details.get("run", ()):
        return [Port(f"table_{index}", ("Table",)) for index in range(tables)]
    return list(node.outputs) if "algo_name" in node.details else []


def _fits(part: object, port: Port) -> bool:
    if isinstance(part, Output):
        return part.type in port.types and isinstance(part._transport, StoredAnswers)
    if "Model" in port.types and find_copy(part):
        return True
    kinds: Json = {"Table": pd.DataFrame | pd.Series | np.ndarray, "Report": Mapping, "Files": str | os.PathLike}
    kind = port.types[0]
    return kind == "Object" or isinstance(part, kinds.get(kind, ())) or (kind == "Table" and is_polars(part))
