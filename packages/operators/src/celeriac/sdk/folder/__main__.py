"""`python -m celeriac.sdk.folder compile|check|pack` reads a JSON request, and writes each result as a JSON line."""

from __future__ import annotations

import json
import os
import sys


def main(job: str) -> None:
    request = json.load(sys.stdin.buffer)
    # Scripts may print, so results get a descriptor of their own.
    with os.fdopen(os.dup(1), "w") as results:
        os.dup2(2, 1)
        if job == "check":
            from .syntax import check_snippets

            answers = check_snippets(request)
        elif job == "pack":
            from ..packing.jobs import run_jobs

            answers = run_jobs(request)
        else:
            from .compiling import compile_files

            answers = compile_files(request)
        for answer in answers:
            print(json.dumps(answer), file=results, flush=True)


if __name__ == "__main__":
    main(sys.argv[1])
