"""A test installs nothing, so it checks `requirements` against each other and the caller's packages."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager

from packaging.requirements import Requirement

from ...environments.requirements import find_versions, parse_requirements
from ...errors import InvalidParams
from ...steps.failures import IMPORT_ADVICE
from ..display import notify
from ..errors import CeleriacError
from ..graph import Node


@contextmanager
def check_requirements(name: str, node: Node) -> Iterator[None]:
    """Also corrects the advice for an import that fails in the block because a listed package is not installed."""
    listed, unmet = _list_requirements(node), []
    for source, port in node.sources.values():
        if source.outputs and source.outputs[port].types == ("Object",) and _list_requirements(source) != listed:
            raise CeleriacError(
                f"{source.id} passes an Object to {name}; give both the same requirements, or pass a table or a Path"
            )
    for requirement in map(Requirement, listed):
        version = find_versions([requirement.name], sys.path).get(requirement.name)
        if version is None or not requirement.specifier.contains(version, prereleases=True):
            unmet.append(str(requirement))
            notify(
                f"warning: {name} requires {requirement}, but a test uses your packages, "
                f"and you have {version or 'none'}; install it"
            )
    try:
        yield
    except InvalidParams as problem:
        if unmet:
            advice = f"a test uses your own packages, so install {' and '.join(unmet)}"
            problem.message = problem.message.replace(IMPORT_ADVICE, advice)
            problem.args = (problem.message,)
        raise


def _list_requirements(node: Node) -> list[str]:
    is_python = node.details.get("algo_name") in ("python", "algo_local_python")
    return parse_requirements(node.details["params"].get("requirements", []) if is_python else [])
