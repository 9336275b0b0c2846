"""pip's certificate authorities and constraints reach uv, which installs from an index on loopback."""

from __future__ import annotations

import functools
import os
import ssl
import subprocess
import sys
import threading
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from unittest.mock import Mock

import pytest

from celeriac.environments import UnusableRequirements, prepare
from celeriac.environments.index_settings import load_index_settings
from celeriac.errors import OperatorError
from machine import needs
from wheels import write_wheel


@pytest.fixture(scope="module")
def served(tmp_path_factory):
    """The index's URL, and a folder with its authority `ca.pem` and an unrelated `other.pem`."""
    needs("OpenSSL")
    folder = tmp_path_factory.mktemp("index")
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {0}.key -out {0}.pem"
    leaf = "-CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
    for name, options in (("ca", ""), ("other", ""), ("index", leaf)):
        command = f"{request.format(name)} -subj /CN={name} {options}"
        subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
    (folder / "simple" / "rates").mkdir(parents=True)
    for version in ("1.0", "2.0"):
        write_wheel(folder / "simple" / "rates", "rates", version, {"rates.py": ""})
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / "index.pem", folder / "index.key")
    with ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(SimpleHTTPRequestHandler, directory=folder)) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"https://127.0.0.1:{server.server_port}/simple", folder
        server.shutdown()


@pytest.fixture
def authorities(served, tmp_path, monkeypatch, no_import_check):
    url, folder = served
    for name in list(os.environ):
        if name.startswith(("PIP_", "UV_", "SSL_CERT_")) or name.upper().endswith(("_CA_BUNDLE", "_PROXY")):
            monkeypatch.delenv(name)
    # These tests set only variables, so pip need not start to list its files' settings.
    pip = Mock(**{"run.return_value.stdout": ""})
    monkeypatch.setattr("celeriac.environments.index_settings.subprocess", pip)
    monkeypatch.setenv("UV_DEFAULT_INDEX", url)
    monkeypatch.setenv("UV_HTTP_RETRIES", "0")
    monkeypatch.setenv("CELERIAC_ENVIRONMENTS_DIR", str(tmp_path / "environments"))
    return folder


@pytest.mark.parametrize(
    ("trusted", "unrelated"),
    [("REQUESTS_CA_BUNDLE", "SSL_CERT_FILE"), ("CURL_CA_BUNDLE", "PIP_CERT"), ("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE")],
)
def test_every_authority_of_pip_is_trusted(trusted, unrelated, authorities, monkeypatch):
    monkeypatch.setenv(unrelated, str(authorities / "other.pem"))
    with pytest.raises(OperatorError, match=r"could not be fetched.*UnknownIssuer"):
        prepare(["rates"])
    monkeypatch.setenv(trusted, str(authorities / "ca.pem"))
    assert prepare(["rates"]).versions["rates"] == "2.0"


def test_the_systems_store_is_used_unless_it_is_empty(authorities, tmp_path, monkeypatch):
    def set_store(cafile):
        paths = ssl.get_default_verify_paths()._replace(cafile=cafile, capath=None)
        monkeypatch.setattr(ssl, "get_default_verify_paths", lambda: paths)

    set_store(None)
    assert sys.platform == "darwin" or "UV_SYSTEM_CERTS" not in load_index_settings(tmp_path)[0]
    set_store(str(authorities / "ca.pem"))
    assert load_index_settings(tmp_path)[0]["UV_SYSTEM_CERTS"] == "true"
    monkeypatch.setenv("PIP_CERT", str(authorities / "other.pem"))
    assert prepare(["rates"]).versions["rates"] == "2.0"


@pytest.mark.parametrize("variable", ["PIP_CONSTRAINT", "UV_CONSTRAINT"])
def test_constraints_limit_requirements_but_not_a_models_versions(variable, authorities, tmp_path, monkeypatch):
    monkeypatch.setenv("PIP_CERT", str(authorities / "ca.pem"))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "first.txt").write_text("unused==3\n")
    (tmp_path / "second one.txt").write_text("rates==1.0\n")
    monkeypatch.setenv(variable, f"first.txt {(tmp_path / 'second one.txt').as_uri()}")
    versions = prepare(["rates"]).versions
    assert versions["rates"] == "1.0"
    with pytest.raises(UnusableRequirements, match=r"No solution found.*constraints in the worker's"):
        prepare(["rates==2.0"])
    assert prepare(["rates"], versions | {"rates": "2.0"}).versions["rates"] == "2.0"
