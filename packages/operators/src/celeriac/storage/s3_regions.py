"""Finds the region of a bucket that is not in the configured one."""

from __future__ import annotations

import http.client
import os
import re
import ssl
import urllib.error
import urllib.request
from typing import Any
from urllib.parse import urlsplit

from ..errors import StoreUnavailable
from .proxies import find_proxy

WRONG_REGION = re.compile(
    r"redirect without LOCATION|<Code>(?:AuthorizationHeaderMalformed|IllegalLocationConstraintException)<"
)


def find_region(bucket: str, options: dict[str, Any], refusal: str) -> str | None:
    """`options` are those of the client that got the `refusal`. Raises StoreUnavailable."""
    named = re.search(r"<Region>(.*?)</Region>", refusal)
    region = named[1] if named else _ask_for_region(bucket, options)
    # The region becomes part of a host name.
    return region if re.fullmatch(r"[a-z0-9-]+", region) else None


def _ask_for_region(bucket: str, options: dict[str, Any]) -> str:
    """obstore hides the headers of an answer. S3 names the region in one of them, even to an anonymous HeadBucket."""
    url = options["aws_endpoint_url_s3"] + ("/" if options["virtual_hosted_style_request"] else f"/{bucket}")
    proxy = find_proxy(url, os.environ)
    tls = ssl.create_default_context(cafile=os.environ.get("AWS_CA_BUNDLE") or None)
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler({urlsplit(url).scheme: proxy} if proxy else {}),
        urllib.request.HTTPSHandler(context=tls),
    )
    try:
        answer = opener.open(urllib.request.Request(url, method="HEAD"), timeout=15)
    except urllib.error.HTTPError as refusal:
        answer = refusal
    except (OSError, http.client.HTTPException) as problem:
        raise StoreUnavailable(f"the region of the bucket {bucket} cannot be looked up ({problem})") from None
    with answer:
        if answer.status >= 500:
            raise StoreUnavailable(f"the region of the bucket {bucket} cannot be looked up ({answer.status})")
        return str(answer.headers.get("x-amz-bucket-region", ""))
