"""Python follows the table of cases that TypeScript follows."""

import json
from pathlib import Path

from celeriac.serving.input_warnings import find_limits, list_categories

CASES = json.loads((Path(__file__).parents[4] / "test" / "data" / "input-warnings.json").read_text("utf-8"))


def test_only_far_numbers_lie_beyond_the_limits():
    for case in CASES["numbers"]:
        low, high = find_limits(case["histogram"]) or (-float("inf"), float("inf"))
        assert [each for each in case["usual"] + case["far"] if not low <= each <= high] == case["far"], case["name"]


def test_text_that_code_parses_has_no_categories_unless_it_is_encoded():
    for case in CASES["texts"]:
        histogram = {"rows": 1000, "shares": [1, 0], "categories": [], "rare": case["values"]}
        assert (list_categories(histogram) is not None) == case["are_categories"], case["values"]
        assert list_categories(histogram | {"encoded": True}) == case["values"]
