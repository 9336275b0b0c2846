"""Buckets as companies set them up, on MinIO. Answers that MinIO does not give come from the S3 API reference."""

import io
import secrets

import pytest

from celeriac.data.files import buckets
from celeriac.errors import StoreRefused
from celeriac.storage import outages, storage
from s3_servers import KMS_KEY

LARGE = bytes(9 << 20)


@pytest.fixture
def top(proxy):
    with outages.waiting(0):
        yield f"t-{secrets.token_hex(4)}"


def write_in_every_way(top):
    store = storage.locate("s3://celeriac")[0]
    store.put(f"{top}/parts", io.BytesIO(LARGE))
    store.put(f"{top}/put", b"a")
    store.create(f"{top}/created", b"a")
    store.copy(f"{top}/put", f"{top}/copy")
    swapped = f"s3://celeriac/{top}/created"
    assert buckets.swap(swapped, b"b", buckets.stat(swapped).etag)
    assert store.list(top) == {"copy": 1, "created": 1, "parts": len(LARGE), "put": 1}
    assert store.get(f"{top}/parts") == LARGE
    store.delete_prefix(top)
    assert store.list(top) == {}


def refuse(status, code, message=""):
    return status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>", {}


@pytest.mark.parametrize(
    ("kind", "key", "sent"),
    [
        ("AES256", "", ("AES256", None)),
        ("aws:kms", KMS_KEY, ("aws:kms", KMS_KEY)),
        ("aws:kms", "", ("aws:kms", None)),
        ("", KMS_KEY, ("aws:kms", KMS_KEY)),
        ("", "", (None, None)),
    ],
)
def test_encryption_applies_to_every_kind_of_write(top, proxy, monkeypatch, kind, key, sent):
    monkeypatch.setenv("AWS_SERVER_SIDE_ENCRYPTION", kind)
    monkeypatch.setenv("AWS_SSE_KMS_KEY_ID", key)
    seen = []

    def record(method, path, headers):
        if "?uploads" in path or (method == "PUT" and "partNumber" not in path):
            name = "x-amz-server-side-encryption"
            seen.append((headers[name], headers[f"{name}-aws-kms-key-id"]))

    proxy.policy = record
    write_in_every_way(top)
    assert seen == [sent] * 5


def test_a_key_that_does_not_exist_is_named(top, monkeypatch):
    monkeypatch.setenv("AWS_SSE_KMS_KEY_ID", "typo")
    with pytest.raises(StoreRefused, match=r"check AWS_SSE_KMS_KEY_ID.*kms:GenerateDataKey"):
        storage.write_bytes(f"s3://celeriac/{top}/a", b"a")


def test_a_denied_write_mentions_encryption(top, proxy):
    proxy.policy = lambda *_: refuse(403, "AccessDenied")
    with pytest.raises(StoreRefused, match="set AWS_SERVER_SIDE_ENCRYPTION"):
        storage.write_bytes(f"s3://celeriac/{top}/a", b"a")


@pytest.mark.parametrize("first", [b"a", LARGE], ids=["whole", "in parts"])
def test_a_bucket_with_object_lock_gets_checksums(top, proxy, first):
    refused = []

    def demand_checksum(method, path, headers):
        if method != "PUT" or any(map(headers.get, ("content-md5", "x-amz-checksum-sha256", "x-amz-copy-source"))):
            return None
        refused.append(path)
        needed = "Content-MD5 OR x-amz-checksum- HTTP header is required"
        return refuse(400, "InvalidRequest", f"{needed} for Put Object requests with Object Lock parameters")

    proxy.policy = demand_checksum
    storage.write_bytes(f"s3://celeriac/{top}-first", first)
    write_in_every_way(top)
    assert all(f"{top}-first" in path for path in refused)


def test_other_stores_get_no_checksum_header(top, proxy):
    def refuse_checksum(method, _path, headers):
        return refuse(501, "NotImplemented") if method == "PUT" and headers["x-amz-checksum-sha256"] else None

    proxy.policy = refuse_checksum
    write_in_every_way(top)


def test_each_bucket_is_reached_in_its_own_region(top, proxy):
    def redirect(_method, path, headers):
        region = "eu-west-1" if path.startswith("/europe") else "us-east-1"
        if f"/{region}/s3/" not in headers.get("Authorization", ""):
            return 301, "", {"x-amz-bucket-region": region}
        return refuse(404, "NoSuchKey") if region == "eu-west-1" else None

    proxy.policy = redirect
    assert buckets.stat("s3://europe/a") is None
    proxy.requests.clear()
    assert buckets.stat("s3://europe/b") is None
    assert proxy.requests == [("HEAD", "/europe/b")]
    write_in_every_way(top)


def test_the_region_is_also_taken_from_a_refused_signature(top, proxy):
    wrong = "<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>"
    proxy.policy = lambda _, __, headers: None if "/eu-west-1/" in headers["Authorization"] else (400, wrong, {})
    storage.write_bytes(f"s3://celeriac/{top}/a", b"a")


def test_a_redirect_that_names_no_region_gets_advice(top, proxy):
    proxy.policy = lambda *_: (301, "", {})
    with pytest.raises(StoreRefused, match=r"another region.*AWS_REGION"):
        buckets.stat("s3://europe/a")


@pytest.mark.parametrize("code", ["ThrottlingException", "KMS.ThrottlingException"])
def test_a_throttled_request_is_repeated(top, proxy, code):
    answers = iter([refuse(400, code)])
    proxy.policy = lambda *_: next(answers, None)
    with outages.waiting(60):
        storage.write_bytes(f"s3://celeriac/{top}/a", b"a")
    assert storage.read_bytes(f"s3://celeriac/{top}/a") == b"a"


def test_swapping_a_deleted_object_fails_like_swapping_a_changed_one(top, proxy):
    proxy.policy = lambda *_: refuse(404, "NoSuchKey")
    assert buckets.swap(f"s3://celeriac/{top}/a", b"a", '"etag"') is False


def test_an_archived_object_gets_the_advice_to_restore_it(top, proxy):
    proxy.policy = lambda *_: refuse(403, "InvalidObjectState")
    with pytest.raises(StoreRefused, match=f"{top}/a is archived; restore it"):
        storage.read_bytes(f"s3://celeriac/{top}/a")


def test_a_bucket_name_that_is_too_short_gets_advice_about_the_name(top):
    with pytest.raises(StoreRefused, match="3 to 63"):
        buckets.is_folder("s3://ml/data")
