"""Shortens a library's error for a message."""


def reason_of(problem: BaseException) -> str:
    """The first line of a library's error; native libraries append their stack."""
    lines = str(problem).strip().splitlines()
    return lines[0][:400].rstrip(". ") if lines else type(problem).__name__
