"""Masks the text that describes an attempt's outputs. It goes straight to the store, so the worker never sees it."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ..connections import Connection
from ..connections.known_secrets import create_process_masker
from ..connections.named_connections import list_connection_names
from ..manifests.ports import PYTHON_STEP
from ..masking.attempts import mask_json
from ..masking.masker import create_masker
from ..masking.patterns import MASK, hide_passwords
from ..masking.strength import rate_secret
from .attempt import AttemptContext

_CONTAINERS = ("list", "tuple", "set", "frozenset", "dict", "OrderedDict", "Counter")

_PIECE_BYTES, _OVERLAP_BYTES = 1 << 20, 1 << 14


def create_output_mask(ctx: AttemptContext) -> Callable[[str], str]:
    """Follows the rules for values in `with-masking.ts`."""
    names = list_connection_names(ctx.params) if ctx.algo_name == PYTHON_STEP else {}
    given = [Connection(name, **fields) for name, fields in (ctx.connections or {}).items()]
    secrets = [secret for connection in given for secret in connection.list_secrets()]
    mask = create_process_masker(names).including([*secrets, *ctx.sensitive_inputs]).mask_data
    return (lambda text: hide_passwords(mask(text))) if names or given else mask


def create_file_mask(ctx: AttemptContext) -> Callable[[str], str]:
    """Files are data, such as a vocabulary. A password that could be a word is masked only where a label shows it."""
    given = [Connection(name, **fields) for name, fields in (ctx.connections or {}).items()]
    secrets = [*ctx.sensitive_inputs, *(secret for each in given for secret in each.list_secrets())]
    strong = create_process_masker().including(each for each in secrets if rate_secret(each) == "strong").mask_data
    if not (weak := [each for each in secrets if rate_secret(each) == "weak"]):
        return strong
    labelled = create_masker(weak).mask_data
    return lambda text: labelled(strong(text))


def holds_secret(ctx: AttemptContext, path: Path) -> bool:
    """Searches a file of any size, in pieces that overlap."""
    mask, piece = create_file_mask(ctx), b""
    with path.open("rb") as file:
        while more := file.read(_PIECE_BYTES):
            piece = piece[-_OVERLAP_BYTES:] + more
            if mask(text := piece.decode(errors="replace")) != text:
                return True
    return False


def mask_report(ctx: AttemptContext, report: dict[str, Any]) -> dict[str, Any]:
    """Takes the fields of a sidecar as plain JSON. Other operators read reports, so a change is never silent."""
    mask = create_output_mask(ctx)
    masked = {name: mask_json(part, mask) for name, part in report.items()}
    if ctx.algo_name == PYTHON_STEP and report.get("entries"):
        masked["entries"] = json.dumps(_mask_encoded(json.loads(report["entries"]), mask))
    if masked != report:
        ctx.warn("value_masked", f"the report held a secret, which was replaced with {MASK}")
    return masked


def _mask_encoded(encoded: Any, mask: Callable[[str], str]) -> Any:
    """Takes a value of `frame_codec`. Bytes or an array could not be decoded with a mask inside, so they go whole."""
    if not isinstance(encoded, list):
        return mask_json(encoded, mask)
    tag, *parts = encoded
    if tag in _CONTAINERS:
        return [tag, *(_mask_encoded(part, mask) for part in parts)]
    return encoded if mask_json(parts, mask) == parts else MASK
