"""Masks what an attempt reports, as `with-masking.ts` does in a worker of Celeriac."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, TextIO

from .masker import Masker

VALUE_MASKED = "a value held a secret, which was replaced with ***; let the next operator name a connection instead"


def mask_json(value: Any, mask: Callable[[str], str]) -> Any:
    """Applies `mask` to every string and key. Numbers are never changed."""
    if isinstance(value, Mapping):
        return {mask_json(key, mask): mask_json(item, mask) for key, item in value.items()}
    if isinstance(value, list):
        return [mask_json(item, mask) for item in value]
    return mask(value) if isinstance(value, str) else value


def mask_result(result: dict[str, Any], masker: Masker) -> dict[str, Any]:
    """Other operators compute with values, so a change to one is never silent. Outputs stay as they are."""
    masked = dict(result)
    warnings = [
        {key: part if key == "code" else mask_json(part, masker.mask_text) for key, part in each.items()}
        for each in result.get("warnings", ())
    ]
    # A form repeats the keys of its value.
    for name in result.keys() & {"values", "values_form", "metrics"}:
        masked[name] = mask_json(result[name], masker.mask_data)
    if masked != result:
        warnings.append({"code": "value_masked", "message": VALUE_MASKED})
    if "skipped" in result:
        masked["skipped"] = masker.mask_text(result["skipped"])
    return masked | {"warnings": warnings} if warnings else masked


def mask_failure(failure: dict[str, Any], masker: Masker) -> dict[str, Any]:
    """Takes what `errors.describe` returns."""
    texts = failure.keys() & {"message", "exc_message", "traceback", "details"}
    return failure | {name: mask_json(failure[name], masker.mask_text) for name in texts}


class MaskedStream:
    """Masks each piece of text that is written. It holds nothing back, so a crash loses no output."""

    def __init__(self, stream: TextIO, masker: Masker) -> None:
        self._stream, self._masker = stream, masker

    def write(self, text: str) -> int:
        self._stream.write(self._masker.mask_text(text))
        return len(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)
