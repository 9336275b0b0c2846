"""Recognises and writes the figures of plotting libraries, without importing any."""

from __future__ import annotations

import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

_PNG_MODES = ("1", "L", "LA", "I;16", "P", "RGB", "RGBA")


class FigureWriter(NamedTuple):
    formats: tuple[str, ...]  # File extensions. The first is the default.
    write: Callable[[Path, str], object]


def find_writer(value: Any) -> FigureWriter | None:
    """None if `value` is no figure."""
    if _is_instance(value, "plotly.basedatatypes", "BaseFigure"):
        # The page includes plotly.js, because a file that the console shows cannot load anything.
        return FigureWriter(("html",), lambda path, _: path.write_bytes(value.to_html(include_plotlyjs=True).encode()))
    if _is_instance(value, "PIL.Image", "Image"):
        return FigureWriter(("png", "jpg", "jpeg"), lambda path, extension: _write_image(value, path, extension))
    if _is_instance(value, "matplotlib.axes", "Axes") or _is_instance(value, "seaborn.axisgrid", "Grid"):
        value = value.figure
    elif type(value).__module__.startswith("sklearn."):  # Such as RocCurveDisplay.
        value = getattr(value, "figure_", None)
    if _is_instance(value, "matplotlib.figure", "Figure"):
        formats = ("png", "svg", "pdf", "jpg", "jpeg")
        return FigureWriter(formats, lambda path, extension: value.savefig(path, format=extension, bbox_inches="tight"))
    return None


def _is_instance(value: object, module: str, name: str) -> bool:
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def _write_image(image: Any, path: Path, extension: str) -> None:
    is_png = extension == "png"
    (image if is_png and image.mode in _PNG_MODES else image.convert("RGB")).save(path, "PNG" if is_png else "JPEG")
