import sys

from celeriac.runtime.extras import import_extra


def test_the_telemetry_of_onnx_runtime_is_off_before_a_library_loads(tmp_path, monkeypatch):
    (tmp_path / "telemetry_probe.py").write_text("import os\nSEEN = os.environ.get('ORT_DISABLE_TELEMETRY')\n")
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.delenv("ORT_DISABLE_TELEMETRY", raising=False)
    import_extra("telemetry_probe")
    assert sys.modules.pop("telemetry_probe").SEEN == "1"
