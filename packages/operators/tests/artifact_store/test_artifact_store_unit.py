"""The drivers of `ArtifactStore` that need no server, and commits on a store that fails between writes."""

import contextlib
import errno
import io
import itertools
import os

import fsspec
import pytest

from celeriac.artifacts.tables import TableArtifact
from celeriac.job.folder import JobFolder
from celeriac.runner.operator_task import execute
from celeriac.storage import storage, uris
from celeriac.storage.commit import stored_result
from celeriac.storage.disk_store import DiskStore
from celeriac.storage.fsspec_store import FsspecStore
from celeriac.storage.store import ArtifactStore
from store_conformance import StoreConformance


class FlakyStore(ArtifactStore):
    """An object store in memory. Request number `fail_at` fails, before or after it has taken effect."""

    def __init__(self, fail_at=None, takes_effect=False):
        self.objects, self.requests = {}, 0
        self.fail_at, self.takes_effect = fail_at, takes_effect

    def _request(self, action):
        self.requests += 1
        if self.requests != self.fail_at:
            return action()
        if self.takes_effect:
            action()
        raise ConnectionResetError

    def open_read(self, key):
        if key not in self.objects:
            raise FileNotFoundError(key)
        return self._request(lambda: io.BytesIO(self.objects[key]))

    def open_write(self, key):
        put = self.put

        class Upload(io.BytesIO):
            def close(self):
                if not self.closed:
                    content = self.getvalue()
                    super().close()
                    put(key, content)

        return Upload()

    def head(self, key):
        return len(self.objects[key]) if key in self.objects else None

    def exists(self, key):
        return key in self.objects or bool(self.list(key))

    def put(self, key, content, *, durable=True):
        self._request(lambda: self.objects.update({key: content}))

    def create(self, key, content):
        return self._request(lambda: key not in self.objects and self.objects.setdefault(key, content) is content)

    def _scan(self, prefix, recursive):
        names = [key.removeprefix(f"{prefix}/") for key in reversed(self.objects) if key.startswith(f"{prefix}/")]
        return [(name, self.head(f"{prefix}/{name}")) for name in names if recursive or "/" not in name]

    def delete(self, key):
        self._request(lambda: self.objects.pop(key, None))

    def delete_prefix(self, prefix):
        for name in self.list(prefix):
            self.delete(f"{prefix}/{name}")

    def copy(self, source, target):
        self.put(target, self.get(source))


def refuse_link(*_):
    raise OSError(errno.EPERM, "no links here")


@pytest.fixture(params=["disk", "disk without links", "fsspec", "flaky"])
def store(request, tmp_path, monkeypatch):
    """Each test works below the prefix `/t`, or `t` on a disk."""
    if request.param == "disk without links":
        monkeypatch.setattr(os, "link", refuse_link)
    memory = fsspec.filesystem("memory")
    yield {"fsspec": FsspecStore(memory), "flaky": FlakyStore()}.get(request.param, DiskStore(str(tmp_path)))
    with contextlib.suppress(FileNotFoundError):
        memory.rm("/t", recursive=True)


@pytest.fixture
def top(store):
    return "/t" if isinstance(store, FsspecStore) else "t"


class TestConformance(StoreConformance):
    pass


@pytest.mark.parametrize("takes_effect", [False, True])
def test_a_redelivery_finds_whole_outputs_whichever_request_failed(workspace, monkeypatch, takes_effect):
    task = workspace.task("algo_local_split_data", {}, workspace.table({"n": list(range(50))}))
    task["output_prefix"] = "flaky://bucket/run/op/1"
    locate = storage.locate
    monkeypatch.setattr(storage, "locate", lambda uri: locate(uri) if uris.is_local(uri) else (flaky, uri))
    for fail_at in itertools.count(1):
        flaky = FlakyStore(fail_at, takes_effect)
        with contextlib.suppress(ConnectionResetError):
            execute(task)
        if flaky.requests < fail_at:
            break
        result = execute(task)
        assert result == stored_result(task["output_prefix"])
        assert [TableArtifact(output["uri"]).read().num_rows for output in result["outputs"].values()] == [40, 10]
    assert fail_at > 6  # Two tables with their sidecars, and two markers.


def test_a_job_does_not_recreate_its_deleted_folder(tmp_path):
    folder = JobFolder(str(tmp_path / "1.job"))
    for action in (folder.claim, lambda: folder.write("pulse", {})):
        with pytest.raises(FileNotFoundError):
            action()
    assert folder.stop_reason() == "its run was removed"
