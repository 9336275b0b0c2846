"""Draws curves and the graphs of DAGs as inline SVG in the colour of the notebook's text, and embeds users' files."""

from __future__ import annotations

from base64 import b64encode
from collections import Counter
from collections.abc import Mapping, Sequence
from html import escape

from .errors import Json

COLOURS = ["#2a78d6", "#e0762b", "#2f9e62", "#c8455c", "#8a63c9", "#8a8a8a"]
BOX_WIDTH, BOX_HEIGHT, COLUMN_WIDTH, ROW_HEIGHT = 130, 28, 160, 44
MAX_OPERATORS = 200
MAX_EMBEDDED_BYTES = 20_000_000
_IMAGE_TYPES = {"png": "png", "jpg": "jpeg", "jpeg": "jpeg", "gif": "gif", "webp": "webp", "svg": "svg+xml"}
_POLICY = "default-src 'unsafe-inline' 'unsafe-eval' data: blob:"


def draw_curve(chart: Json) -> str:
    series = [(each["name"], [p for p in each["points"] if None not in p]) for each in chart["series"]]
    points = [point for _, own in series for point in own]
    if not points:
        return ""
    (left, right), (bottom, top) = ((min(values), max(values)) for values in zip(*points, strict=True))
    parts = [
        _text(160, 14, chart["title"]),
        '<path d="M50 24V204H270" fill="none" stroke="currentColor"/>',
        _text(160, 232, chart["x"]),
        f'<g transform="rotate(-90 12 114)">{_text(12, 114, chart["y"])}</g>',
        *(_text(x, 218, f"{value:.3g}") for x, value in ((50, left), (270, right))),
        *(_text(32, y, f"{value:.3g}") for y, value in ((204, bottom), (30, top))),
    ]
    for index, (name, own) in enumerate(series):
        colour = COLOURS[index % len(COLOURS)]
        line = " ".join(
            f"{50 + 220 * (x - left) / (right - left or 1):.1f},{204 - 180 * (y - bottom) / (top - bottom or 1):.1f}"
            for x, y in own
        )
        parts.append(f'<polyline points="{line}" fill="none" stroke="{colour}" stroke-width="1.5"/>')
        parts.append(_text(320, 34 + 14 * index, str(name)[:16], colour))
    return _svg(370, 240, parts)


def draw_metric(title: str, curve: Json) -> str:
    """NaN and infinity arrive as text, and are left out of the line."""
    points, last = [point for point in curve["points"] if not isinstance(point[1], str)], curve["points"][-1][1]
    series = [{"name": f"last {float(last):.4g}", "points": points}]
    return draw_curve({"title": title, "x": "step", "y": "", "series": series})


def draw_link(label: str, url: str) -> str:
    return f'<p><a href="{escape(url)}" target="_blank" rel="noopener noreferrer">{escape(label)}</a></p>'


def can_embed(name: str, size: int) -> bool:
    return size <= MAX_EMBEDDED_BYTES and name.rpartition(".")[2].lower() in (*_IMAGE_TYPES, "html", "htm")


def embed_file(name: str, content: bytes) -> str:
    """A script in the notebook's origin could use its kernel. So SVG becomes an image, and HTML gets a sandbox."""
    if kind := _IMAGE_TYPES.get(name.rpartition(".")[2].lower()):
        return f'<img alt="{escape(name)}" src="data:image/{kind};base64,{b64encode(content).decode()}">'
    page = f'<meta http-equiv="Content-Security-Policy" content="{_POLICY}">{content.decode(errors="replace")}'
    style = "width:100%;height:520px;border:0;background:white"
    return f'<iframe title="{escape(name)}" sandbox="allow-scripts" style="{style}" srcdoc="{escape(page)}"></iframe>'


def draw_graph(upstream: Mapping[str, Sequence[str]]) -> str:
    """`upstream` lists each operator after those that it waits for."""
    if len(upstream) > MAX_OPERATORS:
        return ""
    heights: Counter[int] = Counter()
    corners: dict[str, tuple[int, int]] = {}
    parts = []
    for name, sources in upstream.items():
        starts = [corners[source] for source in sources if source in corners]
        x = max((left + COLUMN_WIDTH for left, _ in starts), default=1)
        y = 12 + heights[x] * ROW_HEIGHT
        heights[x] += 1
        corners[name] = x, y
        for left, top in starts:
            # An edge that passes over other columns arches into the gap above them.
            lift = 26 if x - left > COLUMN_WIDTH else 0
            (x0, y0), y1 = (left + BOX_WIDTH, top + BOX_HEIGHT // 2), y + BOX_HEIGHT // 2
            path = f"M{x0} {y0}C{x0 + 15} {y0 - lift} {x - 15} {y1 - lift} {x} {y1}"
            parts.append(f'<path d="{path}" fill="none" stroke="{COLOURS[0]}"/>')
        size = f'width="{BOX_WIDTH}" height="{BOX_HEIGHT}"'
        parts.append(f'<rect x="{x}" y="{y}" {size} rx="5" fill="none" stroke="currentColor"/>')
        parts.append(_text(x + BOX_WIDTH // 2, y + 18, name if len(name) <= 20 else f"{name[:19]}…"))
    return _svg(max(heights) + BOX_WIDTH + 2, max(heights.values()) * ROW_HEIGHT + 2, parts)


def _text(x: int, y: int, text: object, colour: str = "currentColor") -> str:
    return f'<text x="{x}" y="{y}" text-anchor="middle" font-size="11" fill="{colour}">{escape(str(text))}</text>'


def _svg(width: int, height: int, parts: Sequence[str]) -> str:
    size = f'width="{width}" viewBox="0 0 {width} {height}" style="max-width:100%"'
    return f'<svg xmlns="http://www.w3.org/2000/svg" {size}>{"".join(parts)}</svg>'
