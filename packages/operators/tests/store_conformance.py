"""The conformance suite of `ArtifactStore`."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest


class StoreConformance:
    """A subclass needs the fixtures `store` and `top`, which is an empty prefix in it."""

    def test_an_object_is_read_whole_or_by_range(self, store, top):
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

    def test_a_streamed_object_is_read_back_with_seeks(self, store, top):
        with store.open_write(f"{top}/a/b") as file:
            file.write(b"head ")
            file.write(memoryview(b"tail"))
        with store.open_read(f"{top}/a/b") as file:
            file.seek(-4, os.SEEK_END)
            assert file.read() == b"tail"

    def test_a_missing_object_differs_from_an_empty_one_and_from_a_prefix(self, store, top):
        store.put(f"{top}/a/empty", b"")
        keys = [f"{top}/{name}" for name in ("a/empty", "a", "a/emp", "a/empty/below")]
        assert [store.head(key) for key in keys] == [0, None, None, None]
        assert [store.exists(key) for key in keys] == [True, True, False, False]
        for action in (store.get, store.open_read, lambda key: store.copy(key, f"{top}/b")):
            with pytest.raises(FileNotFoundError):
                action(f"{top}/missing")
        assert store.list(top) == {"a/empty": 0}

    @pytest.mark.parametrize("durable", [True, False])
    def test_put_replaces_and_create_does_not(self, store, top, durable):
        assert store.create(f"{top}/a", b"first")
        assert not store.create(f"{top}/a", b"second")
        assert store.get(f"{top}/a") == b"first"
        store.put(f"{top}/a", b"3rd", durable=durable)
        assert (store.get(f"{top}/a"), store.list(top)) == (b"3rd", {"a": 3})

    def test_one_of_several_racing_writers_creates_the_object(self, store, top):
        with ThreadPoolExecutor(8) as pool:
            won = list(pool.map(lambda n: store.create(f"{top}/a", b"writer %d" % n), range(8)))
        assert won.count(True) == 1
        assert store.get(f"{top}/a") == b"writer %d" % won.index(True)

    def test_a_listing_is_ordered_paged_and_limited_to_whole_segments(self, store, top):
        names = [".hidden", "a.txt", "a/b/c", "a/d", "z"]
        for name in reversed(names):
            store.put(f"{top}/1/{name}", name.encode())
        store.put(f"{top}/10/other", b"")
        assert list(store.list(f"{top}/1").items()) == [(name, len(name)) for name in names]
        assert list(store.list(f"{top}/1", recursive=False)) == [".hidden", "a.txt", "z"]
        pages = [list(store.list(f"{top}/1", after=after, limit=2)) for after in ("", "a.txt", "a/d", "z")]
        assert pages == [names[:2], names[2:4], names[4:], []]
        assert store.list(f"{top}/missing") == store.list(f"{top}/1/z") == {}

    def test_deleting_is_repeatable_and_spares_the_neighbours(self, store, top):
        for name in ("1/a", "1/b/c", "10/a", "10/b"):
            store.put(f"{top}/{name}", b"x")
        for _ in range(2):
            store.delete_prefix(f"{top}/1")
            store.delete(f"{top}/10/a")
        assert list(store.list(top)) == ["10/b"]

    def test_a_copy_is_independent_of_its_source_and_can_be_moved(self, store, top):
        store.put(f"{top}/a", b"old")
        store.copy(f"{top}/a", f"{top}/b/c")
        store.put(f"{top}/a", b"new")
        store.delete(f"{top}/a")
        store.move(f"{top}/b/c", f"{top}/d/e")
        store.flush(f"{top}/d/e")
        assert (store.list(top), store.get(f"{top}/d/e")) == ({"d/e": 3}, b"old")
