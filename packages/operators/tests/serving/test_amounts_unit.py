"""Python reads the table of spellings that TypeScript reads."""

import json
from pathlib import Path

from celeriac.tabular.amounts import parse_amount

SPELLINGS = Path(__file__).parents[4] / "test" / "data" / "amounts.json"


def test_every_spelling_has_its_value_and_unit() -> None:
    for text, decimal, value, *unit in json.loads(SPELLINGS.read_text("utf-8")):
        amount = parse_amount(text, decimal)
        assert (amount and (float(amount[0]), amount[1])) == (None if value is None else (value, *unit)), text
