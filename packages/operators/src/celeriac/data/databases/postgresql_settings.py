"""Turns the URL of a PostgreSQL connection into the arguments of psycopg."""

from __future__ import annotations

import math
import ssl
from typing import Any

from psycopg.conninfo import conninfo_to_dict


def read_settings(url: str, timeout_s: float) -> dict[str, Any]:
    defaults = {"connect_timeout": math.ceil(timeout_s), "application_name": "celeriac", "keepalives_idle": 60}
    settings: dict[str, Any] = defaults | conninfo_to_dict(url) | {"client_encoding": "UTF8"}
    # The OpenSSL inside psycopg's wheel looks for the system's roots in a folder that does not exist. With these
    # roots, libpq allows only verify-full, and its refusal of other modes must stay.
    is_system = settings.get("sslrootcert") == "system" and settings.get("sslmode", "verify-full") == "verify-full"
    if is_system and (roots := ssl.get_default_verify_paths().cafile):
        settings |= {"sslrootcert": roots, "sslmode": "verify-full"}
    return settings
