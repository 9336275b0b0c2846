"""The models, transforms and views that each release stored give the answers that it gave, with today's libraries."""

import subprocess

import pytest

import released_artifacts
from artifact_trials import CURRENT, REPOSITORY, list_differences, read_answers, read_with
from celeriac.manifests import registry

SETS = sorted((REPOSITORY / "test/upgrade/sets").iterdir(), key=lambda path: [*map(int, path.name.split("."))])


@pytest.mark.parametrize("folder", SETS, ids=lambda path: path.name)
def test_the_artifacts_of_a_release_give_the_answers_that_it_gave(folder, tmp_path):
    subprocess.run(["tar", "-xf", folder / "models.tar.xz", "--no-same-owner", "-C", tmp_path], check=True)
    assert list_differences(read_with(CURRENT, tmp_path), read_answers(tmp_path, "expected")) == []


def test_every_local_trainer_and_transform_has_a_case():
    names = {
        manifest["algo_name"].removeprefix("algo_local_")
        for manifest in registry.manifests()
        if manifest["algo_name"].startswith("algo_local_")
        and any(port["type"] in ("Model", "Transform") for port in manifest["outputs"])
    }
    assert names - {*released_artifacts.TRAINERS, *released_artifacts.TRANSFORMS} == {"load_model"}
