"""The defaults of each edition that the SDK applies itself."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..manifests.plain_names import find_full_name
from ..shared_tables import EDITIONS
from .algorithms import load_manifests
from .errors import DagError, Json
from .expressions import omit_none

DEPLOYERS = ("deploy", "spark_deploy", "algo_local_model_deploy", "algo_dc_model_deploy")
_DEFAULTS: dict[int, Json] = {
    edition: {
        "frames": defaults["frames"],
        "require_inputs": defaults["hasExactSignatures"],
        "list_answers": defaults["hasExactSignatures"],
        "rare_positive": defaults["hasRarePositive"],
        "tests_write": True,
    }
    for edition, defaults in EDITIONS.items()
}


def check_edition(edition: object, subject: str = "edition") -> None:
    if edition is not None and not (isinstance(edition, int) and edition in _DEFAULTS):
        is_later = isinstance(edition, int) and edition > max(_DEFAULTS)
        advice = "; a later edition needs a newer Celeriac" if is_later else ""
        raise DagError(f"{subject} must be {' or '.join(map(str, _DEFAULTS))}, got {edition!r}{advice}")


def has_model_output(params: Mapping[str, Any]) -> bool:
    return any(isinstance(port, dict) and port.get("type") == "Model" for port in params.get("outputs") or ())


def apply_rare_positive(details: Json, settings: Mapping[str, Any]) -> None:
    """Gives an operator the edition's rule for the positive label, if it takes one and has none."""
    name = details.get("algo_name", "python")
    if (
        not settings.get("rare_positive")
        or name == "python"
        or details.get("params", {}).get("rare_positive") is not None
    ):
        return
    manifests = load_manifests().values()
    full_name = find_full_name(name, manifests)
    if any(each["algo_name"] == full_name and "rare_positive" in each["params"]["properties"] for each in manifests):
        details["params"] = details.get("params", {}) | {"rare_positive": True}


def apply_edition(settings: Mapping[str, Any]) -> Json:
    """The settings of a DAG, with its edition's defaults for those that it leaves out."""
    own = omit_none(settings)
    return _DEFAULTS[own["edition"]] | own if "edition" in own else own
