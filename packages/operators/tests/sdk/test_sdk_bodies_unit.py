"""`Dag.test` shows the text body of an HTTP call as a run sends it."""

import pytest

from celeriac import dag, ops


@pytest.mark.parametrize(
    ("content_type", "body", "expected"),
    [
        (
            None,
            '{"a": "@", "b": @, "c": [@], "d": "/?q=@"}',
            '{"a": "\\"&", "b": "\\"&", "c": ["\\"&"], "d": "/?q=%22%26"}',
        ),
        ("application/json", "@", '"&'),
        ("application/x-www-form-urlencoded", "a=@&@", 'a=%22%26&"&'),
        ("text/xml; charset=utf-8", "<a>@</a><![CDATA[@]]>", '<a>&quot;&amp;</a><![CDATA["&]]>'),
        (None, "[alert] @", '[alert] "&'),
    ],
)
def test_references_are_encoded_for_the_content_type(content_type, body, expected):
    @dag
    def report(name: str = '"&'):
        headers = {"Content-Type": content_type} if content_type else {}
        ops.http(connection="crm", method="POST", headers=headers, body=body.replace("@", str(name)))

    seen = []
    report.test(inputs={"http": lambda params: seen.append(params["body"]) or {}})
    assert seen == [expected]
