"""Fills in the text body of an HTTP call, as `body-places.ts` and `text-encoding.ts` do for a run."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from urllib.parse import quote
from xml.sax.saxutils import escape

from ..errors import Json
from .references import REFERENCE, Filler

_PIECES = {
    "json": rf'"(?:[^"\\]|\\.?)*"?|\[\s*{REFERENCE.pattern}\s*\]|{REFERENCE.pattern}',
    "form": r"[^&]+",
    "xml": r"""<!\[CDATA\[.*?(?:\]\]>|$)|[^<>"']+""",
}


def fill_body(filler: Filler, params: Json) -> object:
    body = params["body"]
    language = _find_language(params.get("headers"), body) if isinstance(body, str) else None
    if language is None or REFERENCE.fullmatch(body.strip()):
        return filler.fill(body)

    def fill_piece(piece: re.Match[str]) -> str:
        encode = _choose_encoder(language, piece[0])
        spell = filler.spell_reference if language == "form" else filler.fill_text
        return REFERENCE.sub(lambda found: spell(found) if found[1] else encode(spell(found)), piece[0])

    return re.sub(_PIECES[language], fill_piece, body, flags=re.S)


def _find_language(headers: object, body: str) -> str | None:
    named = headers.items() if isinstance(headers, dict) else ()
    declared = next((str(value) for name, value in named if name.lower() == "content-type"), "${{")
    media_type = declared.partition(";")[0].strip().lower()
    if "${{" in media_type:
        return "json" if body.lstrip().startswith(("{", "[")) and _is_json(REFERENCE.sub("0", body)) else None
    if "json" in media_type:
        return "json"
    if re.search("[/+](xml|html)$", media_type):
        return "xml"
    return "form" if media_type == "application/x-www-form-urlencoded" else None


def _choose_encoder(language: str, piece: str) -> Callable[[str], str]:
    if language == "form":
        return lambda text: quote(text, safe="!*'()") if "=" in piece else text
    if piece.startswith("<![CDATA["):
        return lambda text: text.replace("]]>", "]]]]><![CDATA[>")
    if language == "xml":
        return lambda text: escape(text, {'"': "&quot;", "'": "&#39;", "\r": "&#13;"})
    if piece.startswith('"'):
        return lambda text: json.dumps(text, ensure_ascii=False)[1:-1]
    around = "[{}]" if piece.startswith("[") else "{}"
    return lambda text: text if _is_json(around.format(text)) else json.dumps(text, ensure_ascii=False)


def _is_json(text: str) -> bool:
    try:
        json.loads(text, parse_constant=int)  # NaN is no JSON.
    except ValueError:
        return False
    return True
