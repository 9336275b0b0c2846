"""The secrets in this machine's environment. Only the SDK can recognize them, because they may look like anything."""

from __future__ import annotations

import contextlib
import os
import re
from dataclasses import dataclass
from functools import cached_property

from ...connections import PREFIX
from ...connections.connection_urls import read_fields
from ...masking import find_secrets, hide_passwords, rate_secret
from ...masking.spellings import list_base64_spellings, list_spellings
from ...masking.stored import ends_in_secret, is_credential

SHORTEST_ENCODED = 12


@dataclass(frozen=True, repr=False)
class VariableSecret:
    variable: str
    secret: str

    @cached_property
    def is_strong(self) -> bool:
        return rate_secret(self.secret) == "strong"

    @cached_property
    def _spellings(self) -> list[str]:
        encoded = list_base64_spellings(self.secret) if len(self.secret) >= SHORTEST_ENCODED else []
        return list(dict.fromkeys([*list_spellings(self.secret), *encoded]))

    def find(self, text: str) -> int | None:
        """The position of the secret in the text. A weak one counts only as a whole word."""
        for spelling in (each for each in self._spellings if each in text):
            if self.is_strong:
                return text.find(spelling)
            if found := re.search(rf"(?<![A-Za-z0-9]){re.escape(spelling)}(?![A-Za-z0-9])", text):
                return found.start()
        return None

    def is_read_in(self, source: str) -> bool:
        return re.search(rf"\b{re.escape(self.variable)}\b", source) is not None


def list_variable_secrets() -> list[VariableSecret]:
    return [VariableSecret(name, each) for name, value in os.environ.items() for each in _list_secrets(name, value)]


def _list_secrets(name: str, value: str) -> list[str]:
    secrets = [each for each in find_secrets(name, value) if each != value.strip() or _is_secret_value(name, each)]
    if hide_passwords(value) != value:
        secrets.append(value)
    if name.startswith(PREFIX) and not name.endswith("_FILE"):
        with contextlib.suppress(ValueError):
            fields = read_fields(value)
            secrets += [fields.get("value", ""), *fields.get("secrets", ())]
    return [each for each in secrets if each]


def _is_secret_value(name: str, value: str) -> bool:
    """Settings such as MAX_TOKEN=512, USE_AUTH=true and CUSTOMER_KEY=customer_id are harmless."""
    if not ends_in_secret(name):
        return is_credential(value)
    return rate_secret(value) != "common" or (len(value) > 5 and "pass" in name.lower())
