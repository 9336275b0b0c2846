"""The S3 driver and its commits on MinIO, with faults between the two."""

import itertools
import json
import os
import secrets
import signal

import pytest

from artifact_store import test_commit_races_unit as races
from celeriac.artifacts.tables import TableArtifact
from celeriac.errors import ArtifactNotFound, Cancelled, OperatorError, StoreRefused, StoreUnavailable, describe
from celeriac.runner.operator_task import execute
from celeriac.storage import commit, outages, storage, uris
from celeriac.validation.parallel import parallel_map
from s3_servers import DROP, LOSE_ANSWER
from store_conformance import StoreConformance

# obstore itself sends a request three times before the driver hears of the fault.
TRIES = 3


@pytest.fixture
def store(proxy):
    return storage.locate("s3://celeriac")[0]


@pytest.fixture
def top():
    return f"t-{secrets.token_hex(4)}"


@pytest.fixture
def remote(on_s3):
    return on_s3.prefix("读取 100%")


class TestConformance(StoreConformance):
    pass


def test_uris_are_encoded_and_keys_are_not(store, top):
    storage.write_bytes(uris.join(f"s3://celeriac/{top}", "读" * 30, "a%20b"), b"x")
    assert store.list(top) == {f"{'读' * 30}/a%20b": 1}


def test_a_large_object_is_uploaded_in_parts_and_survives_an_outage(store, top, proxy):
    content, failures = os.urandom(20 << 20), iter([DROP] * TRIES)
    proxy.fault = lambda _, path: next(failures, None) if "partNumber=2" in path else None
    with store.open_write(f"{top}/a") as file:
        file.write(content)
        assert proxy.requests == []
    assert next(failures, None) is None
    with store.open_read(f"{top}/a") as file:
        assert file.read() == content


def test_a_write_that_is_interrupted_uploads_nothing(store, top):
    with pytest.raises(Cancelled), store.open_write(f"{top}/a") as file:
        file.write(b"half")
        raise Cancelled
    assert store.list(top) == {}


def test_a_reader_never_mixes_two_versions_of_an_object(store, top):
    store.put(f"{top}/a", bytes(3 << 20))
    with store.open_read(f"{top}/a") as file:
        store.put(f"{top}/a", b"1" * (3 << 20))
        with pytest.raises(OperatorError, match="was replaced while it was read"):
            file.read()


def test_a_fork_of_a_process_that_has_used_the_store_can_use_it_too(store, top):
    def copy(name):
        signal.alarm(120)  # It would hang otherwise.
        store.put(f"{top}/{name}", store.get(f"{top}/a"))
        return store.head(f"{top}/missing")

    store.put(f"{top}/a", b"x")
    assert parallel_map(copy, ["b", "c"], 2, lambda _: None) == [None, None]
    assert store.list(top) == {"a": 1, "b": 1, "c": 1}


@pytest.mark.parametrize("fault", [DROP, (503, "<Error><Code>SlowDown</Code></Error>"), (502, "Bad Gateway")])
def test_an_unreachable_store_is_never_taken_for_a_missing_object(store, proxy, fault):
    proxy.fault = lambda *_: fault
    for action in (store.get, store.head, store.exists, store.list):
        with outages.waiting(0), pytest.raises(StoreUnavailable) as raised:
            action("a")
        assert (describe(raised.value)["code"], describe(raised.value)["retryable"]) == ("STORE_UNAVAILABLE", True)


def test_denied_access_and_a_missing_bucket_fail_at_once_with_their_cause(on_s3, proxy, monkeypatch):
    task = on_s3.task("algo_local_split_data", {}, on_s3.table({"n": [1, 2]}))
    with pytest.raises(StoreRefused, match=r"the bucket of s3://absent/1/_committed\.json does not exist"):
        execute(task | {"output_prefix": "s3://absent/1"})
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "wrong-secret")
    proxy.requests.clear()
    with pytest.raises(StoreRefused, match=r"access to s3://celeriac/.* is denied \(SignatureDoesNotMatch") as raised:
        execute(task)
    assert len(proxy.requests) == 1
    assert not describe(raised.value)["retryable"]
    assert "wrong-secret" not in json.dumps(describe(raised.value))


@pytest.mark.parametrize(("status", "code"), [(400, "ExpiredToken"), (403, "InvalidAccessKeyId")])
def test_an_operator_waits_until_its_credentials_are_renewed(on_s3, proxy, capsys, status, code):
    task = on_s3.task("algo_local_split_data", {}, on_s3.table({"n": list(range(50))}))
    faults = iter([(status, f"<Error><Code>{code}</Code></Error>")] * 2)
    proxy.fault = lambda method, _: next(faults, None) if method == "PUT" else None
    with outages.waiting(0):
        assert execute(task) == commit.stored_result(task["output_prefix"])
    assert f"are no longer valid ({code})" in capsys.readouterr().err


@pytest.mark.parametrize("action", ["get", "head"])
def test_rotated_keys_of_a_profile_are_loaded_again(store, top, monkeypatch, tmp_path, action):
    store.put(f"{top}/a", b"x")
    keys = tmp_path / "rotated"
    keys.write_text("[lab]\naws_access_key_id = retired-key\naws_secret_access_key = s\n")
    monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", str(keys))
    monkeypatch.setenv("AWS_PROFILE", "lab")
    with outages.waiting(0):
        with pytest.raises(StoreUnavailable, match=r"no longer valid \(InvalidAccessKeyId"):
            getattr(store, action)(f"{top}/a")
        keys.write_text("[lab]\naws_access_key_id = test-key\naws_secret_access_key = test-secret\n")
        assert getattr(store, action)(f"{top}/a") in (b"x", 1)


@pytest.mark.parametrize(
    "check",
    [
        races.test_the_second_execution_reports_the_first_and_removes_what_is_its_own,
        races.test_executions_that_write_at_the_same_time_never_mix_their_files,
        races.test_a_failed_execution_removes_its_folder_only,
        races.test_what_an_earlier_version_committed_in_place_is_still_read,
    ],
)
def test_commits_race_as_on_other_stores(remote, check):
    check(remote)


def test_the_folder_of_a_loser_proves_nothing(remote, proxy):
    winner, loser = races.written(remote, "winner"), races.written(remote, "loser")
    winner.commit(races.result_of(winner))
    proxy.fault = lambda method, _: DROP if method == "POST" else None  # The loser cannot delete its files.
    assert races.parts(loser.commit(races.result_of(loser))) == {b"winner"}
    assert storage.read_bytes(uris.join(loser.uri("0"), "part-1")) == b"loser"
    with pytest.raises(ArtifactNotFound, match="was never committed"):
        commit.require_committed(loser.uri("0"))


def test_the_marker_lists_files_that_another_program_wrote(remote):
    outputs = races.written(remote, "ab")
    store, key = storage.locate(outputs.place("0"))
    store.put(f"{key}/spark.parquet", b"abc")
    outputs.commit({})
    hashed = {"bytes": 2, "sha256": "fb8e20fc2e4c3f248c60c39bd652f3c1347298bb977b8b4d5903b85055620603"}
    files = json.loads(storage.read_bytes(uris.join(remote, commit.MARKER)))["files"]
    assert files == {"0/part-1": hashed, "0/part-2": hashed, "0/spark.parquet": {"bytes": 3}}


@pytest.mark.parametrize("fault", [DROP, LOSE_ANSWER])
def test_an_operator_waits_out_an_outage_at_any_of_its_requests(on_s3, proxy, capsys, fault):
    table = on_s3.table({"n": list(range(50))})
    for first in itertools.count(1):
        proxy.requests.clear()
        proxy.fault = lambda *_, first=first: fault if first <= len(proxy.requests) < first + TRIES else None
        task = on_s3.task("algo_local_split_data", {}, table)
        with outages.waiting(0):  # The operator must set its own patience.
            result = execute(task)
        if len(proxy.requests) < first:
            break
        assert "waiting for it" in capsys.readouterr().err
        assert result == commit.stored_result(task["output_prefix"])
        assert [TableArtifact(output["uri"]).read().num_rows for output in result["outputs"].values()] == [40, 10]
    assert first == 9  # Two markers and a table are read. Two tables, their sidecars and a marker are written.


@pytest.mark.parametrize("takes_effect", [False, True])
def test_the_marker_decides_after_its_write_reported_an_error(remote, proxy, takes_effect):
    denied = (403, "<Error><Code>AccessDenied</Code></Error>")
    faults = iter([LOSE_ANSWER, denied] if takes_effect else [denied])
    outputs = races.written(remote, "mine")
    proxy.fault = lambda method, _: next(faults, None) if method == "PUT" else None
    if takes_effect:
        assert races.parts(outputs.commit(races.result_of(outputs))) == {b"mine"}
        return
    with pytest.raises(StoreRefused):
        outputs.commit(races.result_of(outputs))
    assert commit.stored_result(remote) is None


def test_a_conflict_between_unfinished_writes_is_no_lost_race(remote, proxy):
    faults = iter([(409, "<Error><Code>ConditionalRequestConflict</Code></Error>")] * TRIES)
    outputs = races.written(remote, "mine")
    proxy.fault = lambda method, _: next(faults, None) if method == "PUT" else None
    assert races.parts(outputs.commit(races.result_of(outputs))) == {b"mine"}


def test_a_cancel_ends_an_operator_that_waits(on_s3, proxy):
    def cancel(*_):
        raise Cancelled

    def fail_writes(method, _):
        writes = [each for each in proxy.requests if each[0] == "PUT"]
        if method == "PUT" and len(writes) == TRIES + 1:
            os.kill(os.getpid(), signal.SIGUSR1)
        return DROP if writes else None

    task = on_s3.task("algo_local_split_data", {}, on_s3.table({"n": list(range(50))}))
    proxy.requests.clear()
    proxy.fault = fail_writes
    before = signal.signal(signal.SIGUSR1, cancel)
    try:
        with pytest.raises(Cancelled):
            execute(task)
    finally:
        signal.signal(signal.SIGUSR1, before)
