"""Every algorithm has a valid manifest, and every manifest an algorithm."""

from __future__ import annotations

import json
from pathlib import Path

import jsonschema
import pytest

from celeriac.manifests import registry

MANIFESTS = sorted(registry.BUILTIN_DIR.glob("algo_*.json"))
by_name = pytest.mark.parametrize("path", MANIFESTS, ids=lambda path: path.stem)


@pytest.fixture(scope="module")
def validator():
    schema = json.loads((registry.BUILTIN_DIR / "manifest.schema.json").read_text())
    jsonschema.Draft202012Validator.check_schema(schema)
    return jsonschema.Draft202012Validator(schema)


@by_name
def test_a_manifest_follows_the_schema(path: Path, validator) -> None:
    validator.validate(registry.read_manifest(path))


@by_name
def test_its_parameters_are_a_valid_schema_whose_defaults_are_valid(path: Path) -> None:
    manifest = registry.read_manifest(path)
    params = manifest["params"]
    jsonschema.Draft202012Validator.check_schema(params)
    for name, spec in params["properties"].items():
        if name not in params.get("required", []):
            jsonschema.Draft202012Validator(spec).validate(spec["default"])


@by_name
def test_its_ports_are_numbered_from_zero(path: Path) -> None:
    manifest = registry.read_manifest(path)
    for side in ("inputs", "outputs"):
        assert [port["index"] for port in manifest[side]] == list(range(len(manifest[side])))


@by_name
def test_its_module_can_run(path: Path) -> None:
    assert callable(registry.find(path.stem).run)


def test_every_module_has_a_manifest() -> None:
    modules = {path.stem for path in registry.BUILTIN_DIR.glob("algo_*.py")}
    assert modules == {path.stem for path in MANIFESTS}


def test_released_algorithms_stay_listed() -> None:
    listed = {manifest["algo_name"] for manifest in registry.manifests()}
    both = "read_file split_data model_2c_l model_gbdt model_predict model_2c_eval model_deploy standardize"
    both += " fill_missing select_columns kmeans cluster_eval label_encode one_hot"
    both += " model_forest model_mc_l regression_eval model_mc_eval model_eval"
    wanted = {
        "local": f"{both} pass_through model_linear model_batch_predict",
        "dc": f"{both} read_jdbc filter cast join sql describe python",
    }
    assert listed >= {f"algo_{executor}_{name}" for executor, names in wanted.items() for name in names.split()}


def test_every_manifest_is_found_and_has_names_of_its_own() -> None:
    found = registry.manifests(include_hidden=True)
    assert {manifest["algo_name"] for manifest in found} == {path.stem for path in MANIFESTS}
    for key in ("en_name", "cn_name"):
        assert len({(manifest["executor"], manifest[key]) for manifest in found}) == len(found)


def test_test_algorithms_are_listed_only_on_request() -> None:
    extra = {m["algo_name"] for m in registry.manifests(include_hidden=True)} - {
        m["algo_name"] for m in registry.manifests()
    }
    assert extra >= {"algo_local_test_sleep", "algo_local_test_fail", "algo_local_test_crash"}
    assert extra == {path.stem for path in MANIFESTS if registry.read_manifest(path).get("hidden")}


def test_a_manifest_changes_and_removes_parts_of_the_one_it_extends(tmp_path: Path) -> None:
    base = registry.find("algo_local_split_data").manifest
    patch = {"params": {"properties": {"seed": None, "ext1": {"default": None}}}}
    path = tmp_path / "algo_dc_mine.json"
    path.write_text(json.dumps({"extends": base["algo_name"], "algo_name": path.stem, **patch}))
    with pytest.raises(registry.AlgorithmNotFound, match=r"algo_local_split_data\.json"):
        registry.read_manifest(path)
    (tmp_path / "algo_local_split_data.json").write_text(json.dumps(base))
    mine = registry.read_manifest(path)
    assert mine["outputs"] == base["outputs"]
    assert (mine["palette"], "traits" in base, "traits" in mine) == (base["palette"], True, False)
    assert "seed" not in mine["params"]["properties"]
    assert mine["params"]["properties"]["ext1"] == base["params"]["properties"]["ext1"] | {"default": None}
