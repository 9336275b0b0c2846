import json
from pathlib import Path

import pytest

from celeriac.masking import create_masker, find_secrets, hide_passwords, hide_secrets, is_secret_name
from celeriac.masking.find import find_variable_secrets

VECTORS = json.loads((Path(__file__).parents[4] / "test/data/secrets.json").read_text(encoding="utf-8"))


def test_names_are_told_apart():
    assert [name for name in VECTORS["secretNames"] if not is_secret_name(name)] == []
    assert [name for name in VECTORS["otherNames"] if is_secret_name(name)] == []


@pytest.mark.parametrize(("text", "expected"), VECTORS["hidePasswords"])
def test_passwords_are_hidden(text, expected):
    assert hide_passwords(text) == expected


@pytest.mark.parametrize(("text", "expected"), VECTORS["hideSecrets"])
def test_secrets_are_hidden(text, expected):
    assert hide_secrets(text) == expected


@pytest.mark.parametrize("case", VECTORS["findSecrets"], ids=lambda case: case["name"])
def test_the_secret_parts_of_a_setting_are_found(case):
    assert set(find_secrets(case["name"], case["value"])) == set(case["secrets"])


@pytest.mark.parametrize("case", VECTORS["variables"], ids=lambda case: case["name"])
def test_a_variable_with_a_doubtful_name_is_secret_only_if_its_value_looks_so(case):
    assert find_variable_secrets(case["name"], case["value"]) == case["secrets"]


@pytest.mark.parametrize("case", VECTORS["masker"], ids=lambda case: case["about"])
def test_known_secrets_are_masked(case):
    masker = create_masker(case["secrets"]).including(case.get("own", []))
    assert [masker.mask_text(case["text"]), masker.mask_data(case["text"])] == [case["asText"], case["asData"]]


@pytest.mark.parametrize("piece", ["a", "a:", "://", "://a:", "amqp://a:/", "password={", 'token="\\', "sk-", "guest "])
def test_a_long_repetitive_text_is_masked(piece):
    text = piece * (300_000 // len(piece)) + "\nZq7k9Lm4Tt"
    assert "Zq7k9Lm4Tt" not in hide_secrets(create_masker(["guest", "Zq7k9Lm4Tt"]).mask_text(text))
