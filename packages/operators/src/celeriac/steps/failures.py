"""Turns what a step's code raises into one message with the user's file and line, and a traceback of their frames."""

from __future__ import annotations

import contextlib
import os
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Optional

from ..errors import InvalidParams, OperatorError
from ..masking.patterns import mask_spans
from ..masking.stored import find_in_file

_OURS = (str(Path(__file__).parents[1]), "<frozen importlib")
_IMPORT_MODULE = str(Path("importlib", "__init__.py"))
LONGEST_LINE = 200
IMPORT_ADVICE = "add the package that provides it to requirements, or its file to the bundle"

NameFile = Callable[[str], Optional[str]]


@contextlib.contextmanager
def with_user_errors(name_file: NameFile, entry: str) -> Iterator[None]:
    """`name_file` gives the user's name for a file of theirs. `entry` is blamed if no line of theirs is involved."""
    try:
        yield
    except MemoryError:
        raise
    except OperatorError as error:
        if vars(error).pop("needs_user_line", False):
            located = _explain(error, name_file, entry)
            error.message, error.args, error.user_traceback = located.message, located.args, located.user_traceback
        raise
    except (Exception, SystemExit) as error:
        raise _explain(error, name_file, entry) from (error if isinstance(error, OSError) else None)


def format_user_traceback(error: BaseException, name_file: NameFile) -> str | None:
    return _explain(error, name_file, "").user_traceback


def _explain(error: BaseException, name_file: NameFile, entry: str) -> OperatorError:
    summary = traceback.TracebackException.from_exception(error)
    lines = [(name, frame.lineno, frame.line) for frame in summary.stack if (name := name_file(frame.filename))]
    cause = error.message if isinstance(error, OperatorError) else f"{type(error).__name__}: {error}".removesuffix(": ")
    # Another attempt cannot fix these.
    is_final = isinstance(error, (SyntaxError, ImportError, SystemExit))
    if isinstance(error, SyntaxError) and (name := name_file(error.filename or "")):
        lines.append((name, error.lineno, error.text))
        cause, summary.filename = f"{type(error).__name__}: {error.msg}", name
    elif isinstance(error, ModuleNotFoundError):
        cause += f"; {IMPORT_ADVICE}"
    elif isinstance(error, FileNotFoundError):
        path = str(error.filename or "")
        if (name := name_file(path)) or not Path(path).is_absolute():
            cause = cause.replace(path, name or path) + (
                "; to send a data file with the code, list it in @operator(files=[…]), or in a "
                "`# celeriac: include` comment"
            )
    elif isinstance(error, KeyError) and summary.stack and summary.stack[-1].filename in (os.__file__, "<frozen os>"):
        cause += "; set this environment variable on the workers, or for a script in its env"
    elif isinstance(error, SystemExit):
        cause = f"the step called sys.exit({error.code!r}); return its outputs, or raise an exception to fail"
    place = entry
    if lines:
        name, number, text = lines[-1]
        place = f"{name}, line {number}" + (
            f" (`{_hide_literals(text.strip())[:LONGEST_LINE]}`)" if text and text.strip() else ""
        )
    message = f"{place}: {cause}"
    # The type stays public when the message of a sensitive operator is hidden.
    failure = InvalidParams(message) if is_final else OperatorError(message, user_exc_type=type(error).__name__)
    _keep_user_frames(summary, name_file)
    failure.user_traceback = "".join("".join(map(_hide_literals, part.splitlines(True))) for part in summary.format())
    return failure


def _hide_literals(line: str) -> str:
    """Viewers read errors, so a quoted line of code must not show a secret that is written into it."""
    return mask_spans(line, [each.span for each in find_in_file("line.py", line)])


def _keep_user_frames(summary: traceback.TracebackException, name_file: NameFile) -> None:
    """Libraries that the code called stay in the traceback."""
    summary.stack[:] = [
        frame
        for frame in summary.stack
        if not frame.filename.startswith(_OURS) and not frame.filename.endswith(_IMPORT_MODULE)
    ]
    for frame in summary.stack:
        frame.filename = name_file(frame.filename) or frame.filename
    for earlier in (summary.__cause__, summary.__context__):
        if earlier is not None:
            _keep_user_frames(earlier, name_file)
