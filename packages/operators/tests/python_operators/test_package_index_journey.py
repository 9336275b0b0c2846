"""Requirements of Python steps from the real package index."""


def test_a_real_package_comes_from_the_index(workspace, tmp_path, monkeypatch):
    monkeypatch.setenv("CELERIAC_ENVIRONMENTS_DIR", str(tmp_path / "environments"))
    code = "import roman\ndef run(inputs, params):\n    return inputs[0].map(roman.toRoman)"
    params = {"code": code, "requirements": ["roman==4.2"]}
    assert workspace.run("algo_local_python", params, workspace.table({"x": [14]})).columns() == {"x": ["XIV"]}
