import json
import re
from pathlib import Path

import pytest

from celeriac.errors import OperatorError
from celeriac.masking.patterns import mask_spans
from celeriac.masking.stored import find_in_file

CASES = json.loads((Path(__file__).parents[4] / "test/data/stored-secrets.json").read_text(encoding="utf-8"))


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["text"])
def test_only_the_marked_parts_are_secrets(case):
    text = re.sub("[«»]", "", case["text"])
    spans = [each.span for each in find_in_file(case["path"], text)]
    assert mask_spans(text, spans) == re.sub("«[^»]*»", "***", case["text"])


def test_an_error_quotes_a_line_of_code_without_its_secret(workspace):
    with pytest.raises(OperatorError, match=r"password='\*\*\*'") as raised:
        workspace.run("algo_local_python", {"code": "def run(i, p):\n    connect(password='made-up-1')"})
    assert "made-up" not in raised.value.user_traceback
