"""Endpoint, region and credentials, chosen as the worker's AWS SDK for JavaScript chooses them.

obstore reads no profiles, and falls back to the machine's role when it does not understand a source. Python would then
act under another identity than its worker. So the choice is made here, and a source that cannot be followed is refused.
"""

from __future__ import annotations

import configparser
import datetime
import ipaddress
import json
import os
import re
import urllib.request
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from ..errors import StoreRefused
from ..runtime.compat import parse_datetime
from . import proxies

Profile = dict[str, str]

_UNSUPPORTED_IN_PROFILES = ("role_arn", "credential_process", "sso_session", "sso_start_url", "login_session")
_CONTAINER_HOSTS = ("localhost", "169.254.170.2", "169.254.170.23", "fd00:ec2::23")
_SUPPORTED = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a web identity, container or instance role"
_ENCRYPTION_VARIABLES = ("AWS_SERVER_SIDE_ENCRYPTION", "AWS_SSE_KMS_KEY_ID")


def load_options(bucket: str, bucket_region: str | None = None) -> dict[str, Any]:
    """The keyword arguments of obstore's `S3Store`. Raises StoreRefused."""
    name = _variable("AWS_PROFILE") or "default"
    profile = _read_profile(name)
    region = _variable("AWS_REGION") or profile.get("region") or _variable("AWS_DEFAULT_REGION") or "us-east-1"
    endpoint = _choose_endpoint("s3", region, profile)
    if bucket_region:
        endpoint = re.sub(r"(?<=\.)[a-z]+(?:-[a-z]+)+-\d+(?=\.amazonaws\.com)", bucket_region, endpoint)
    if is_fips := is_fips_endpoint(endpoint):
        if "." in bucket:
            raise StoreRefused(f"a FIPS endpoint cannot reach the bucket {bucket}, because its name has a dot")
        endpoint = endpoint.replace("://", f"://{bucket}.")
    client: dict[str, Any] = {"allow_http": endpoint.startswith("http://"), "timeout": "1h", "read_timeout": "60s"}
    if bundle := _variable("AWS_CA_BUNDLE"):
        client["root_certificate"] = _read_file(bundle, "AWS_CA_BUNDLE")
    for variable in _ENCRYPTION_VARIABLES:
        if os.environ.get(variable) == "":  # obstore reads them itself, and takes an empty one for a value.
            del os.environ[variable]
    encryption, _key = read_encryption()
    return {
        "region": bucket_region or region,
        "aws_endpoint_url_s3": endpoint,
        "virtual_hosted_style_request": is_fips,
        "skip_signature": False,
        "client_options": client | proxies.choose_client_options(endpoint, os.environ),
        **({"server_side_encryption": encryption} if encryption else {}),
        **_choose_credentials(name, profile, region),
    }


def read_encryption() -> tuple[str, str]:
    """The type of encryption and the KMS key. Both are empty if the bucket's default applies."""
    encryption, key = map(_variable, _ENCRYPTION_VARIABLES)
    return encryption or (key and "aws:kms"), key


def is_fips_endpoint(endpoint: str) -> bool:
    """These names have an address only with a bucket in front."""
    return bool(re.fullmatch(r"https://s3-fips\.[\w.-]+\.amazonaws\.com/?", endpoint))


def _choose_endpoint(service: str, region: str, profile: Profile) -> str:
    if not _is_on("ignore_configured_endpoint_urls", profile):
        named = _variable(f"AWS_ENDPOINT_URL_{service.upper()}") or _variable("AWS_ENDPOINT_URL")
        if not named and "services" in profile:
            raise StoreRefused("Python operators do not read `services` in an AWS profile; set AWS_ENDPOINT_URL_S3")
        if named := named or profile.get("endpoint_url", ""):
            return named.rstrip("/")
    host = service + ("-fips" if _is_on("use_fips_endpoint", profile) else "")
    if service == "s3" and _is_on("use_dualstack_endpoint", profile):
        host += ".dualstack"
    return f"https://{host}.{region}.amazonaws.com{'.cn' if region.startswith('cn-') else ''}"


def _choose_credentials(name: str, profile: Profile, region: str) -> dict[str, Any]:
    fields = ("aws_access_key_id", "aws_secret_access_key", "aws_session_token")
    key, secret, token = (_variable(field.upper()) for field in fields)
    has_variables = bool(key or secret)
    if _variable("AWS_PROFILE") or not (key and secret):
        if unsupported := next((field for field in _UNSUPPORTED_IN_PROFILES if field in profile), None):
            raise StoreRefused(f'Python operators cannot use {unsupported} of the AWS profile "{name}"; {_SUPPORTED}')
        key, secret, token = (profile.get(field, "") for field in fields)
    if key and secret:
        keys = {"access_key_id": key, "secret_access_key": secret, "token": token or None, "expires_at": None}
        return {"credential_provider": lambda: keys}
    if has_variables:  # obstore would use them, although the worker does not.
        raise StoreRefused(
            f'the AWS profile "{name}" has no keys; unset AWS_PROFILE to use AWS_ACCESS_KEY_ID'
            if _variable("AWS_PROFILE")
            else "set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither"
        )
    if _variable("AWS_WEB_IDENTITY_TOKEN_FILE") and _variable("AWS_ROLE_ARN"):
        return {"aws_endpoint_url_sts": _choose_endpoint("sts", region, profile)}
    if _variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"):
        return {}
    if url := _variable("AWS_CONTAINER_CREDENTIALS_FULL_URI"):
        _check_container_url(url)
        return {"credential_provider": lambda: _fetch_container_credentials(url)}
    if _variable("AWS_EC2_METADATA_DISABLED") not in ("", "false"):
        raise StoreRefused(f"there are no AWS credentials; {_SUPPORTED}")
    metadata = _variable("AWS_EC2_METADATA_SERVICE_ENDPOINT") or profile.get("ec2_metadata_service_endpoint")
    return {"metadata_endpoint": metadata.rstrip("/")} if metadata else {}


def _check_container_url(url: str) -> None:
    """The SDKs send the authorization token in plain text only to the container's own agent."""
    parts = urlsplit(url)
    try:
        is_loopback = ipaddress.ip_address(parts.hostname or "").is_loopback
    except ValueError:
        is_loopback = False
    if parts.scheme != "https" and not (parts.scheme == "http" and (is_loopback or parts.hostname in _CONTAINER_HOSTS)):
        raise StoreRefused("AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, or name this host or its agent")


def _fetch_container_credentials(url: str) -> dict[str, Any]:
    """obstore follows this source only if it has a token file."""
    name = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"
    token = _read_file(_variable(name), name) if _variable(name) else _variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")
    request = urllib.request.Request(url, headers={"Authorization": token.strip()} if token else {})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=5) as response:
        answer = json.load(response)
    return {
        "access_key_id": answer["AccessKeyId"],
        "secret_access_key": answer["SecretAccessKey"],
        "token": answer.get("Token") or None,
        "expires_at": parse_datetime(answer["Expiration"]).astimezone(datetime.timezone.utc),
    }


def _read_profile(name: str) -> Profile:
    profile: Profile = {}
    for variable, default, sections in (
        ("AWS_CONFIG_FILE", "~/.aws/config", [*(["default"] if name == "default" else []), f"profile {name}"]),
        ("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials", [name]),
    ):
        path = Path(_variable(variable) or default)
        parser = configparser.RawConfigParser(strict=False, inline_comment_prefixes=("#", ";"))
        try:
            parser.read(path.expanduser(), encoding="utf-8")
        except RuntimeError:  # This user has no home folder.
            continue
        except (configparser.Error, UnicodeError):  # The parser's message would quote a line, which may hold a key.
            raise StoreRefused(f"{path} is not a valid AWS configuration file") from None
        for section in filter(parser.has_section, sections):
            profile |= parser[section]
    return profile


def _is_on(setting: str, profile: Profile) -> bool:
    return (_variable(f"AWS_{setting.upper()}") or profile.get(setting)) == "true"


def _variable(name: str) -> str:
    return os.environ.get(name, "")


def _read_file(path: str, variable: str) -> str:
    try:
        return Path(path).read_text(encoding="utf-8")
    except OSError as problem:
        raise StoreRefused(f"{variable} names {path}, which cannot be read: {problem.strerror}") from None
