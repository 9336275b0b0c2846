"""Text files that users write. Windows PowerShell saves them as UTF-16, or as UTF-8 with a byte order mark."""

from __future__ import annotations

import json
from pathlib import Path


def read_text_file(path: Path) -> str:
    """Accepts UTF-8, UTF-16 and UTF-32. Raises UnicodeDecodeError for other encodings."""
    content = path.read_bytes()
    return content.decode(json.detect_encoding(content))
