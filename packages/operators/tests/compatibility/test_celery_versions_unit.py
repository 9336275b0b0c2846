import celery
import pytest
from celery.worker import request, strategy

from celeriac.celery_worker import Refusal
from celeriac.celery_worker.versions import check_version, list_changed_names


def test_the_installed_celery_has_every_private_name():
    assert list(list_changed_names()) == []


@pytest.mark.parametrize("version", ["5.4.0", "5.5.3", "5.7.0rc1", "5.8.0", "5.10.1"])
def test_a_tested_version_starts_and_so_does_a_newer_minor_one(monkeypatch, version):
    monkeypatch.setattr(celery, "__version__", version)
    check_version()


@pytest.mark.parametrize("version", ["4.4.7", "5.3.6", "6.0.0"])
def test_an_older_version_or_another_major_one_is_refused(monkeypatch, version):
    monkeypatch.setattr(celery, "__version__", version)
    with pytest.raises(Refusal, match=f"Celery {version} is not supported; install Celery 5.4 to 5.7"):
        check_version()


def test_a_newer_version_is_refused_with_each_private_name_that_it_has_changed(monkeypatch):
    monkeypatch.setattr(celery, "__version__", "5.8.0")
    monkeypatch.delattr(strategy, "proto1_to_proto2")
    monkeypatch.setattr(request.Request, "on_timeout", lambda self, soft, timeout, job: None)
    monkeypatch.setattr(request.Request, "terminate", lambda self, pool, signal=None, is_new=False: None)
    with pytest.raises(Refusal, match=r"changed \S+\.on_timeout, \S+\.proto1_to_proto2; upgrade"):
        check_version()
