import json
import sys

from celeriac.logs import attempt_log
from celeriac.logs.capture import capture_output
from celeriac.logs.segments import SegmentAppender


def test_output_reaches_both_the_log_and_its_own_stream(tmp_path, capsys, monkeypatch):
    for name in ("stdout", "stderr"):
        monkeypatch.setattr(sys, name, getattr(sys, name))
    monkeypatch.setattr(attempt_log, "MAX_LINE_CHARS", 5)
    with capture_output({"artifact_root": "x", "output_prefix": f"{tmp_path}/op/1", "attempt_id": "0123456789"}):
        print("你好\ntoo long")
        print("open", end="", file=sys.stderr)
    print("later")
    lines = [json.loads(line) for line in (tmp_path / "op/1.log.jsonl").read_bytes().splitlines()]
    assert [(line["stream"], line["text"], line["tag"]) for line in lines] == [
        ("stdout", "你好", "23456789"),
        ("stdout", "too l…", "23456789"),
        ("stderr", "open", "23456789"),
    ]
    assert capsys.readouterr().out == "你好\ntoo long\nlater\n"


def test_two_executions_share_one_chain_of_segments_and_each_joins_its_own(tmp_path):
    first, second = (SegmentAppender(f"{tmp_path}/1.log.jsonl") for _ in range(2))
    first.append(b"a\n")
    second.append(b"b\n")
    for _ in range(4):
        first.append(b"c\n")
    first.finish()
    second.append(b"d\n")
    assert {path.name: path.read_bytes() for path in tmp_path.rglob("*.jsonl")} == {
        "1.log.jsonl": b"a\n",
        "000000000002.jsonl": b"b\n",
        "000000000004.jsonl": b"c\n" * 4,
        "000000000012.jsonl": b"d\n",
    }
