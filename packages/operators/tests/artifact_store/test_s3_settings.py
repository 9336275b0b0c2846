"""Python reaches the same store under the same identity as the AWS SDK of its worker, or refuses."""

import json
import ssl
import subprocess
import sys
from types import SimpleNamespace

import certifi
import fsspec
import pytest

from celeriac.errors import OperatorError, StoreRefused, StoreUnavailable
from celeriac.job.folder import prepare_object_store
from celeriac.spark import s3a
from celeriac.storage import outages, storage
from celeriac.storage.fsspec_store import FsspecStore
from celeriac.storage.proxies import find_proxy
from celeriac.storage.s3_settings import load_options
from machine import needs
from s3_servers import REPOSITORY, run_proxy

MISSING = (404, "<Error><Code>NoSuchKey</Code></Error>")
ROLE = {"AccessKeyId": "role-key", "SecretAccessKey": "s", "Token": "t", "Expiration": "2100-01-01T00:00:00Z"}
KEYS = {"AWS_ACCESS_KEY_ID": "env-key", "AWS_SECRET_ACCESS_KEY": "s"}


@pytest.fixture
def configure(aws, monkeypatch, tmp_path):
    monkeypatch.setenv("SSL_CERT_FILE", certifi.where())  # A minimal system has no certificates.

    def apply(config="", credentials="", **variables):
        (tmp_path / "config").write_text(config)
        (tmp_path / "credentials").write_text(credentials)
        for name, value in variables.items():
            monkeypatch.setenv(name, str(value))

    return apply


@pytest.fixture
def server():
    with run_proxy(0) as proxy:
        proxy.fault = lambda _, path: (200, json.dumps(ROLE)) if path == "/role" else MISSING
        yield proxy


def find_signer(server):
    """The access key and the region of a request."""
    with outages.waiting(0), pytest.raises(FileNotFoundError):
        storage.read_bytes("s3://bucket/key")
    assert server.requests[-1] == ("GET", "/bucket/key")
    key, _, region, *_ = server.authorizations[-1].partition("Credential=")[2].split("/")
    return key, region


@pytest.mark.parametrize(
    ("variables", "signer"),
    [
        (KEYS | {"AWS_REGION": "eu-north-1"}, ("env-key", "eu-north-1")),
        ({}, ("default-key", "eu-west-1")),
        (KEYS | {"AWS_PROFILE": "team"}, ("team-key", "eu-west-2")),
    ],
)
def test_profiles_and_variables_rank_as_in_the_sdk_for_javascript(configure, server, variables, signer):
    keys = [f"[{name}]\naws_access_key_id = {name}-key\naws_secret_access_key = s\n" for name in ("default", "team")]
    regions = "[default]\nregion = eu-west-1\n[profile team]\nregion = eu-west-2 # London"
    configure(regions, "".join(keys), AWS_ENDPOINT_URL_S3=server.url, **variables)
    assert find_signer(server) == signer


def test_the_endpoint_comes_from_the_profile_or_else_from_the_region(configure, server):
    configure(f"[default]\nendpoint_url = {server.url}/", AWS_ENDPOINT_URL="", **KEYS)
    assert load_options("bucket")["aws_endpoint_url_s3"] == server.url
    configure(AWS_REGION="cn-north-1")
    assert load_options("bucket")["aws_endpoint_url_s3"] == "https://s3.cn-north-1.amazonaws.com.cn"


def test_container_credentials_need_no_token_file(configure, server):
    configure(
        AWS_ENDPOINT_URL=server.url,
        AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{server.url}/role",
        AWS_CONTAINER_AUTHORIZATION_TOKEN="pod-token",
        AWS_METADATA_ENDPOINT=server.url,
    )
    assert find_signer(server)[0] == "role-key"
    assert server.authorizations[0] == "pod-token"


def test_an_unreachable_source_of_credentials_is_an_outage(configure, server):
    server.fault = lambda *_: (503, "")
    role = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{server.url}/role", "AWS_METADATA_ENDPOINT": server.url}
    configure(AWS_ENDPOINT_URL=server.url, **role)
    with outages.waiting(0), pytest.raises(StoreUnavailable):
        storage.read_bytes("s3://bucket/key")


def test_a_web_identity_is_exchanged_behind_a_private_authority(configure, tmp_path):
    needs("OpenSSL")
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {0}.key -out {0}.pem"
    leaf = "-CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
    for command in (f"{request.format('ca')} -subj /CN=ca", f"{request.format('s3')} -subj /CN=s3 {leaf}"):
        subprocess.run(command.split(), cwd=tmp_path, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "s3.pem", tmp_path / "s3.key")
    (tmp_path / "token").write_text("web-token")
    fields = "".join(f"<{name}>{value}</{name}>" for name, value in (ROLE | {"SessionToken": "t"}).items())
    result = "AssumeRoleWithWebIdentityResult"
    granted = (200, f"<Response><{result}><Credentials>{fields}</Credentials></{result}></Response>")
    with run_proxy(0, tls) as server:
        server.fault = lambda method, _: granted if method == "POST" else MISSING
        identity = {"AWS_WEB_IDENTITY_TOKEN_FILE": tmp_path / "token", "AWS_ROLE_ARN": "arn:aws:iam::1:role/worker"}
        configure(AWS_ENDPOINT_URL=server.url, AWS_METADATA_ENDPOINT=server.url, **identity)
        with pytest.raises(StoreRefused, match="name its authority in AWS_CA_BUNDLE") as raised:
            storage.read_bytes("s3://bucket/key")
        assert "web-token" not in str(raised.value)
        configure(AWS_CA_BUNDLE=tmp_path / "ca.pem")
        assert find_signer(server)[0] == "role-key"


@pytest.mark.parametrize(
    ("config", "variables", "message"),
    [
        ("", {}, "there are no AWS credentials"),
        ("", {"AWS_ACCESS_KEY_ID": "k"}, "set both"),
        ("", KEYS | {"AWS_PROFILE": "typo"}, 'the AWS profile "typo" has no keys'),
        ("[default]\ncredential_process = helper", {}, "cannot use credential_process"),
        ("[profile a]\nrole_arn = arn", KEYS | {"AWS_PROFILE": "a"}, 'cannot use role_arn of the AWS profile "a"'),
        ("aws_secret_access_key = secret", KEYS, "config is not a valid AWS configuration file$"),
        ("", KEYS | {"AWS_CA_BUNDLE": "/missing.pem"}, "AWS_CA_BUNDLE names /missing.pem"),
    ],
)
def test_settings_that_python_cannot_follow_are_refused(configure, config, variables, message):
    configure(config, **variables)
    with pytest.raises(StoreRefused, match=message):
        load_options("bucket")


def test_a_python_without_obstore_uses_the_s3_driver_of_fsspec(monkeypatch):
    asked = []
    monkeypatch.setattr(storage, "_has_obstore", lambda: False)
    monkeypatch.setattr(fsspec.core, "url_to_fs", lambda uri: asked.append(uri) or (None, "bucket/a b"))
    store, key = storage.locate("s3://bucket/a%20b")
    assert (type(store), key, asked) == (FsspecStore, "bucket/a b", ["s3://bucket/a b"])


def test_missing_system_certificates_are_reported_by_name(configure, server, tmp_path):
    (tmp_path / "no-certificates").mkdir()
    (tmp_path / "empty.pem").touch()
    trust = {"SSL_CERT_FILE": tmp_path / "empty.pem", "SSL_CERT_DIR": tmp_path / "no-certificates"}
    configure(**KEYS, **trust, AWS_ENDPOINT_URL=server.url)
    if sys.platform == "linux":
        with pytest.raises(StoreRefused, match="install the package ca-certificates"):
            storage.read_bytes("s3://bucket/key")
    else:  # Other systems verify certificates themselves, and ignore these variables.
        assert find_signer(server)[0] == "env-key"


@pytest.mark.parametrize(
    "variables",
    [
        {"AWS_ENDPOINT_URL": "", "AWS_USE_FIPS_ENDPOINT": "true"},
        {"AWS_ENDPOINT_URL": "https://s3-fips.us-east-2.amazonaws.com"},
    ],
)
def test_a_fips_endpoint_gets_the_bucket_in_its_host_name(configure, variables):
    configure(**KEYS, **variables, AWS_REGION="us-east-2")
    options = load_options("data")
    assert options["aws_endpoint_url_s3"] == "https://data.s3-fips.us-east-2.amazonaws.com"
    assert options["virtual_hosted_style_request"]
    with pytest.raises(StoreRefused, match=r"FIPS endpoint cannot reach the bucket my\.data"):
        load_options("my.data")


@pytest.mark.parametrize("endpoint", ["", "https://s3.eu-central-1.amazonaws.com"])
def test_a_bucket_in_another_region_gets_the_endpoint_of_that_region(configure, endpoint):
    configure(**KEYS, AWS_ENDPOINT_URL=endpoint, AWS_REGION="eu-central-1")
    options = load_options("data", "eu-west-1")
    assert (options["region"], options["aws_endpoint_url_s3"]) == ("eu-west-1", "https://s3.eu-west-1.amazonaws.com")


@pytest.mark.parametrize("rule", json.loads((REPOSITORY / "test/data/proxy-rules.json").read_text()), ids=str)
def test_the_proxy_is_chosen_as_in_node(rule):
    assert find_proxy(rule["url"], rule["env"]) == rule["proxy"]


@pytest.mark.parametrize(
    ("exempt", "is_proxied"), [("", True), ("other.test", True), ("127.0.0.0/8", False), ("*", False), (None, False)]
)
def test_requests_follow_the_proxy_variables(configure, server, exempt, is_proxied):
    exempt = server.url.removeprefix("http://") if exempt is None else exempt
    with run_proxy(0) as gateway:
        gateway.fault = lambda *_: MISSING
        configure(**KEYS, AWS_ENDPOINT_URL=server.url, HTTP_PROXY=gateway.url, NO_PROXY=exempt, no_proxy="")
        with outages.waiting(0), pytest.raises(FileNotFoundError):
            storage.read_bytes("s3://bucket/key")
    assert gateway.requests == [("GET", f"{server.url}/bucket/key")] * is_proxied


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_proxy_that_demands_a_login_is_named(configure, scheme):
    with run_proxy(0) as gateway:
        gateway.fault = lambda *_: (407, "")
        configure(**KEYS, AWS_ENDPOINT_URL=f"{scheme}://127.0.0.1:1", NO_PROXY="", no_proxy="")
        configure(**{f"{scheme.upper()}_PROXY": gateway.url.replace("//", "//ann:hunter2@")})
        with outages.waiting(0), pytest.raises(OperatorError, match=r"the proxy refuses.*NO_PROXY") as raised:
            storage.read_bytes("s3://bucket/key")
    assert "hunter2" not in str(raised.value)


def test_a_job_gives_spark_the_encryption_of_its_worker(configure):
    configure(AWS_ENDPOINT_URL="", AWS_SERVER_SIDE_ENCRYPTION="", AWS_SSE_KMS_KEY_ID="")
    prepare_object_store({"encryption": "aws:kms", "kms_key": "alias/data"})
    assert find_spark_settings({}) == {
        "fs.s3a.server-side-encryption-algorithm": "SSE-KMS",
        "fs.s3a.server-side-encryption.key": "alias/data",
    }
    assert find_spark_settings({"spark.hadoop.fs.s3a.encryption.algorithm": "AES256"}) == {}


def test_the_encryption_of_a_cluster_is_not_mixed_with_that_of_the_worker(configure):
    configure(AWS_ENDPOINT_URL="", AWS_SERVER_SIDE_ENCRYPTION="AES256", AWS_SSE_KMS_KEY_ID="")
    prepare_object_store({"encryption": "aws:kms", "kms_key": "alias/data"})
    assert find_spark_settings({}) == {"fs.s3a.server-side-encryption-algorithm": "AES256"}


def find_spark_settings(configured):
    added = {}
    s3a.configure(SimpleNamespace(conf=SimpleNamespace(get=configured.get, set=added.__setitem__)), "s3://bucket")
    return added
