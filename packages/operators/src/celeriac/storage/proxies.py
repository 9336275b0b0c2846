"""Chooses the HTTP proxy for the object store, by the rules of `packages/artifacts/src/proxies.ts`."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Mapping
from urllib.parse import urlsplit

_LOOPBACK = ["localhost", "127.0.0.0/8", "::1"]
# The services that hand out the credentials of a machine or container.
_LINK_LOCAL = ["169.254.0.0/16", "fd00:ec2::/32"]


def find_proxy(url: str, env: Mapping[str, str]) -> str | None:
    """None stands for a direct connection. The result may hold a password."""
    proxy = _read_proxy(urlsplit(url).scheme, env)
    if not proxy:
        return None
    # A proxy on another machine cannot reach this machine's loopback.
    is_remote = not any(_matches(entry, proxy) for entry in _LOOPBACK)
    direct = _read_exemptions(env) + (_LOOPBACK if is_remote else [])
    return None if any(_matches(entry, url) for entry in direct) else proxy


def choose_client_options(url: str, env: Mapping[str, str]) -> dict[str, str]:
    """obstore reads the variables itself. It needs options only where it would come to another result."""
    parts = urlsplit(url)
    proxy = _read_proxy(parts.scheme, env)
    if not proxy:
        return {}
    exemptions = _read_exemptions(env)
    host = parts.hostname or ""
    is_direct = find_proxy(url, env) is None
    # It knows no wildcards or ports, and an empty variable in capitals hides the one in lower case.
    is_understood = not is_direct or any(_matches(each, url) for each in exemptions if not re.search(r"[*:]", each))
    if is_understood and all(env.get(name) != "" for name in ("NO_PROXY", f"{parts.scheme.upper()}_PROXY")):
        return {}
    excluded = [*exemptions, *_LINK_LOCAL, *([host] if is_direct else [])]
    return {"proxy_url": proxy, "proxy_excludes": ",".join(excluded)}


def _read(name: str, env: Mapping[str, str]) -> str:
    return env.get(name.upper()) or env.get(name, "")


def _read_proxy(scheme: str, env: Mapping[str, str]) -> str:
    named = _read(f"{scheme}_proxy", env) or _read("all_proxy", env)
    proxy = named if "://" in named or not named else f"http://{named}"
    return proxy if proxy.lower().startswith(("http://", "https://")) else ""


def _read_exemptions(env: Mapping[str, str]) -> list[str]:
    return [entry.strip().lower() for entry in _read("no_proxy", env).split(",")]


def _matches(entry: str, url: str) -> bool:
    """An entry of NO_PROXY is `*`, a domain with its subdomains, an address or a network. It may end in a port."""
    if entry == "*":
        return True
    parts = urlsplit(url)
    if with_port := re.fullmatch(r"(\[.*\]|[^:]*):(\d+)", entry):
        if int(with_port[2]) != (parts.port or (443 if parts.scheme == "https" else 80)):
            return False
        entry = with_port[1]
    host = parts.hostname or ""
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        domain = re.sub(r"^\*?\.", "", entry)
        return bool(domain) and f".{host}".endswith(f".{domain}")
    try:
        return address in ipaddress.ip_network(entry.strip("[]"), strict=False)
    except ValueError:
        return False
