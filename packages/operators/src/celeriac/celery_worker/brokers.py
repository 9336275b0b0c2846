"""Puts the application's broker and limit store into Celeriac's form, which has all options in the URL."""

import ssl
from collections.abc import Mapping
from itertools import islice
from typing import Any
from urllib.parse import quote, urlencode

from kombu.connection import failover_strategies

from . import Refusal

_AMQP_SCHEMES = {"amqp": "amqp", "pyamqp": "amqp", "librabbitmq": "amqp", "amqps": "amqps"}
_REDIS_SCHEMES = ("redis", "rediss", "redis+socket", "sentinel")
# These transport options tune only how Python publishes, where they still apply.
_PUBLISHING_OPTIONS = ("max_retries", "interval_", "confirm_publish", "connect_retries_timeout", "retry_policy")
_TLS_OPTIONS = ("ca_certs", "certfile", "keyfile", "password", "cert_reqs", "check_hostname", "server_hostname")
# Node.js agrees on the newest version with the server, and on nothing older than TLS 1.2.
_PYTHON_TLS_OPTIONS = ("version", "min_version", "server_side", "do_handshake_on_connect", "suppress_ragged_eofs")


def find_broker_url(conf: Any) -> str:
    given = conf.broker_read_url or "amqp://"
    urls = [url.strip() for url in (given.split(";") if isinstance(given, str) else given) if url.strip()]
    return ";".join(_add_options(url, conf) for url in _order_urls(urls, conf.broker_failover_strategy))


def _order_urls(urls: list[str], strategy: Any) -> list[str]:
    """As in kombu, the first URL is tried first, and the strategy chooses among the others."""
    choose = failover_strategies.get(strategy, strategy)
    chosen = islice(choose(list(urls)), 20 * len(urls)) if callable(choose) and len(urls) > 2 else ()
    return list(dict.fromkeys([urls[0], *chosen, *urls]))


def _add_options(url: str, conf: Any) -> str:
    scheme, _, rest = url.partition("://")
    if scheme not in (*_AMQP_SCHEMES, *_REDIS_SCHEMES):
        # Text without a scheme may be a password.
        raise Refusal(f"the broker {scheme if rest or '://' in url else 'URL'} is not supported; use RabbitMQ or Redis")
    tls = conf.broker_use_ssl
    options = _describe_tls(tls if isinstance(tls, Mapping) else {}, "broker_use_ssl")
    if scheme in _AMQP_SCHEMES:
        scheme = "amqps" if tls else _AMQP_SCHEMES[scheme]
        options["login_method"] = conf.broker_login_method
    else:
        scheme = "rediss" if tls and scheme == "redis" else scheme
        for name, value in conf.broker_transport_options.items():
            if name != "sentinel_kwargs" and not name.startswith(_PUBLISHING_OPTIONS):
                options[name] = ",".join(map(str, value)) if name == "priority_steps" else value
    if scheme == "sentinel":
        sentinels = conf.broker_transport_options.get("sentinel_kwargs") or {}
        options.update({f"sentinel_{key}": sentinels.get(key) for key in ("username", "password")})
        # redis-py does not pass the servers' TLS options on to the sentinels.
        options["sentinel_ssl"] = bool(sentinels.get("ssl"))
    return _add_query(f"{scheme}://{rest}", options)


def _add_query(url: str, options: Mapping[str, object]) -> str:
    query = urlencode({name: value for name, value in options.items() if value is not None})
    return url + (query and ("&" if "?" in url else "?") + query)


def _describe_tls(given: Mapping[str, Any], setting: str) -> dict[str, object]:
    options: dict[str, object] = {}
    for name, value in given.items():
        option = name.removeprefix("ssl_")
        if name == "ssl_cert_reqs" and value is None:
            # redis-py then verifies nothing.
            options[name] = "CERT_NONE"
        elif option == "cert_reqs" and isinstance(value, int):
            options[name] = ssl.VerifyMode(value).name
        elif option in _TLS_OPTIONS:
            options[name] = value
        elif option not in _PYTHON_TLS_OPTIONS and value is not None:
            raise Refusal(f"the option {name} in the setting {setting} is not supported; remove it")
    return options


def find_backend_store(app: Any) -> str | None:
    """Gives the Redis of the results, if it can be the limit store. The `redis_*` settings complete its URL."""
    url = app.conf.result_backend
    if not isinstance(url, str) or not url.startswith(("redis://", "rediss://")):
        return None
    # Celery has merged the URL's parameters into these. Those besides the address and TLS only tune Python's client.
    server = app.backend.connparams
    if "credential_provider" in server:
        return None
    tls = {name: value for name, value in server.items() if name.startswith("ssl_")}
    try:
        options = _describe_tls(tls, "redis_backend_use_ssl")
    except Refusal:
        return None
    login = ":".join(quote(server.get(part) or "", safe="") for part in ("username", "password"))
    host = f"[{server['host']}]" if ":" in server["host"] else server["host"]
    address = f"{'' if login == ':' else login + '@'}{host}:{server['port']}/{server['db']}"
    scheme = "rediss" if tls or url.startswith("rediss://") else "redis"
    return _add_query(f"{scheme}://{address}", options)
