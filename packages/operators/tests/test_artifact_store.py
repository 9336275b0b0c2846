"""The conformance suite of `ArtifactStore`, and commits on a store that fails between writes."""

import contextlib
import errno
import io
import itertools
import os
from concurrent.futures import ThreadPoolExecutor

import fsspec
import pytest

from celeriac.artifacts import storage, uris
from celeriac.artifacts.commit import stored_result
from celeriac.artifacts.disk_store import DiskStore
from celeriac.artifacts.fsspec_store import FsspecStore
from celeriac.artifacts.store import ArtifactStore
from celeriac.artifacts.tables import TableArtifact
from celeriac.job.folder import JobFolder
from celeriac.operator_task import execute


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


def test_an_object_is_read_whole_or_by_range(store, top):
    key = f"{top}/读取 100%/a#b"
    store.put(key, b"0123456789")
    assert (store.get(key), store.head(key)) == (b"0123456789", 10)
    assert [store.get(key, *span) for span in [(2, 3), (8,), (8, 5), (10, 1), (3, 0)]] == [
        b"234",
        b"89",
        b"89",
        b"",
        b"",
    ]


def test_a_streamed_object_is_read_back_with_seeks(store, top):
    with store.open_write(f"{top}/a/b") as file:
        file.write(b"head ")
        file.write(memoryview(b"tail"))
    with store.open_read(f"{top}/a/b") as file:
        file.seek(-4, os.SEEK_END)
        assert file.read() == b"tail"


def test_a_missing_object_differs_from_an_empty_one_and_from_a_prefix(store, top):
    store.put(f"{top}/a/empty", b"")
    keys = [f"{top}/{name}" for name in ("a/empty", "a", "a/emp", "a/empty/below")]
    assert [store.head(key) for key in keys] == [0, None, None, None]
    assert [store.exists(key) for key in keys] == [True, True, False, False]
    for action in (store.get, store.open_read, lambda key: store.copy(key, f"{top}/b")):
        with pytest.raises(FileNotFoundError):
            action(f"{top}/missing")
    assert store.list(top) == {"a/empty": 0}


@pytest.mark.parametrize("durable", [True, False])
def test_put_replaces_and_create_does_not(store, top, durable):
    assert store.create(f"{top}/a", b"first")
    assert not store.create(f"{top}/a", b"second")
    assert store.get(f"{top}/a") == b"first"
    store.put(f"{top}/a", b"3rd", durable=durable)
    assert (store.get(f"{top}/a"), store.list(top)) == (b"3rd", {"a": 3})


def test_one_of_several_racing_writers_creates_the_object(store, top):
    with ThreadPoolExecutor(8) as pool:
        won = list(pool.map(lambda n: store.create(f"{top}/a", b"writer %d" % n), range(8)))
    assert won.count(True) == 1
    assert store.get(f"{top}/a") == b"writer %d" % won.index(True)


def test_a_listing_is_ordered_paged_and_limited_to_whole_segments(store, top):
    names = [".hidden", "a.txt", "a/b/c", "a/d", "z"]
    for name in reversed(names):
        store.put(f"{top}/1/{name}", name.encode())
    store.put(f"{top}/10/other", b"")
    assert list(store.list(f"{top}/1").items()) == [(name, len(name)) for name in names]
    assert list(store.list(f"{top}/1", recursive=False)) == [".hidden", "a.txt", "z"]
    pages = [list(store.list(f"{top}/1", after=after, limit=2)) for after in ("", "a.txt", "a/d", "z")]
    assert pages == [names[:2], names[2:4], names[4:], []]
    assert store.list(f"{top}/missing") == store.list(f"{top}/1/z") == {}


def test_deleting_is_repeatable_and_spares_the_neighbours(store, top):
    for name in ("1/a", "1/b/c", "10/a", "10/b"):
        store.put(f"{top}/{name}", b"x")
    for _ in range(2):
        store.delete_prefix(f"{top}/1")
        store.delete(f"{top}/10/a")
    assert list(store.list(top)) == ["10/b"]


def test_a_copy_is_independent_of_its_source_and_can_be_moved(store, top):
    store.put(f"{top}/a", b"old")
    store.copy(f"{top}/a", f"{top}/b/c")
    store.put(f"{top}/a", b"new")
    store.delete(f"{top}/a")
    store.move(f"{top}/b/c", f"{top}/d/e")
    store.flush(f"{top}/d/e")
    assert (store.list(top), store.get(f"{top}/d/e")) == ({"d/e": 3}, b"old")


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
    assert fail_at > 7  # Two tables with their sidecars, two markers, and the read of the second marker.


def test_a_job_does_not_recreate_its_deleted_folder(tmp_path):
    folder = JobFolder(str(tmp_path / "1.job"))
    for action in (folder.claim, lambda: folder.write("pulse", {})):
        with pytest.raises(FileNotFoundError):
            action()
    assert folder.stop_reason() == "its run was removed"
