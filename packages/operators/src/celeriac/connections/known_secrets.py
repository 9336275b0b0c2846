"""The secrets that this process knows. They matter where no worker of Celeriac reads its output with the same secrets:
in a stock Celery worker, and in a job on a cluster.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Collection
from pathlib import Path

from ..errors import InvalidParams
from ..masking.find import find_secrets, find_variable_secrets
from ..masking.masker import Masker, create_masker
from . import PREFIX, read_from_environment

_OWN_SECRETS = ("CELERIAC_API_TOKEN", "CELERIAC_OIDC_CLIENT_SECRET")


def create_process_masker(connection_names: Collection[str] = ()) -> Masker:
    """Knows every connection, and the variables whose name or value marks them as secret. The secrets of the named
    connections are masked even if they look like words.
    """
    known: list[str] = []
    own: list[str] = []
    for variable, value in list(os.environ.items()):
        # The name of a connection is freely chosen, and settings such as CELERIAC_TOKEN_DAYS hold no secret.
        is_ordinary = variable.startswith("CELERIAC_") and variable not in _OWN_SECRETS
        known += find_variable_secrets("" if is_ordinary else variable, value)
        if variable.startswith(PREFIX):
            name = variable.removeprefix(PREFIX).removesuffix("_FILE").lower()
            with contextlib.suppress(InvalidParams):  # The operator that names it reports this.
                if (connection := read_from_environment(name)) is not None:
                    (own if name in connection_names else known).extend(connection.list_secrets())
        elif variable == "CELERIAC_JDBC_FILE":
            with contextlib.suppress(OSError, ValueError):
                known += find_secrets("", Path(value).read_text(encoding="utf-8-sig"))
    return create_masker(known).including(own)
