"""Compares the files of a DAG that is about to be published with those of its live version.

`apps/cli/src/steps/compare-bundles.ts` has the same rules.
"""

from __future__ import annotations

from collections.abc import Iterator

from ..steps.source import PARENT
from .display import notify
from .documents import Document
from .errors import ApiError, DagError, Json
from .projects import load_yaml
from .transport import Transport, route


def compare_bundles(transport: Transport, document: Document, given_name: str | None) -> None:
    """Names added modules and new variables from `__file__`. Raises DagError if a live file now stays behind."""
    own = load_yaml(document.source)
    name = given_name or own.get("name") or own["dag"].get("name")
    live = _fetch(transport, route("dags", name)) if name else {}
    live_ids, bundles = dict(_list_bundle_ids(live.get("document", {}))), document.bundles
    variables: dict[str, None] = {}
    for operator, bundle_id in _list_bundle_ids(own):
        if bundle_id not in bundles or live_ids.get(operator) == bundle_id:
            continue
        before = (
            _fetch(transport, route("bundles", live_ids[operator])).get("files", {}) if operator in live_ids else {}
        )
        bundle = node.bundle if (node := document.nodes.get(operator)) else None
        for variable, assignment in bundle.path_variables.items() if bundle else ():
            if not any(isinstance(file, str) and assignment in file for file in before.values()):
                variables[variable] = None
        places = bundle.left_behind if bundle else document.left_behind.get(bundle_id, ())
        for path in map(_show_path, sorted(before.keys() - bundles[bundle_id].keys())):
            if any(f"{path}/".startswith(f"{place}/") for place in places):
                raise DagError(_describe_loss(operator, path))
        if before and (added := [path for path in bundles[bundle_id] if path.endswith(".py") and path not in before]):
            notify(f"{operator}: adds {', '.join(map(_show_path, added))}")
    for variable in variables:
        notify(f"{variable} comes from __file__, so in a run it leads to a copy of the files as they are now")


def _list_bundle_ids(content: Json) -> Iterator[tuple[str, str]]:
    for operator, details in content.get("dag", {}).get("operator_details", {}).items():
        if isinstance(bundle_id := (details.get("params") or {}).get("bundle"), str):
            yield str(operator), bundle_id


def _fetch(transport: Transport, path: str) -> Json:
    """The server explains a DAG that the caller may not read when it refuses the document."""
    try:
        return dict(transport.get(path))
    except ApiError as error:
        if error.code.startswith(("NOT_FOUND", "VALIDATION_", "AUTH_FORBIDDEN")):
            return {}
        raise


def _show_path(path: str) -> str:
    return path.replace(f"{PARENT}/", "../")


def _describe_loss(operator: str, path: str) -> str:
    return (
        f"the live version of {operator} has {path}, which now stays behind, because it is ignored by git or may hold "
        f'a secret; add "# celeriac: include {path}" to the code to send it, or "# celeriac: exclude {path}" if the '
        "code works without it"
    )
