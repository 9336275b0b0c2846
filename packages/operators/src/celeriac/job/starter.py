"""The program of every job: `python starter.py ARCHIVE`, where ARCHIVE is a path or an HTTP address.

It is sent by itself and runs on whatever Python the cluster has, so it uses only the standard library and syntax that
old versions can read. The archive holds the package `celeriac`, the user's `algorithms` and `job.json`.
"""

import ctypes
import os
import shutil
import signal
import sys
import tempfile
import zipfile
from pathlib import Path

OLDEST_PYTHON = (3, 9)
PR_SET_PDEATHSIG = 1
FETCH_TIMEOUT_S = 60
EXIT_TIMEOUT_S = 30


def die_with_parent() -> None:
    """Spark kills only the Java process that started this one."""
    if sys.platform != "linux":
        return
    parent = os.getppid()
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, int(signal.SIGKILL))
    if os.getppid() != parent:
        sys.exit("celeriac: the job was stopped before it began")


def unpack(source: str, directory: Path) -> None:
    archive = Path(source)
    if source.startswith(("http://", "https://")):
        from urllib.request import urlopen

        archive = directory / "job.zip"
        with urlopen(source, timeout=FETCH_TIMEOUT_S) as answer, archive.open("wb") as file:
            shutil.copyfileobj(answer, file)
    with zipfile.ZipFile(archive) as content:
        content.extractall(directory)


def main() -> int:
    die_with_parent()
    if len(sys.argv) != 2:
        sys.exit("usage: python starter.py ARCHIVE")
    if sys.version_info < OLDEST_PYTHON:
        oldest = ".".join(map(str, OLDEST_PYTHON))
        sys.exit(f'celeriac: {sys.executable} is older than Python {oldest}; set "python" of the platform')
    for stream in (sys.stdout, sys.stderr):
        # What a killed program has in its buffers is lost.
        stream.reconfigure(encoding="utf-8", errors="backslashreplace", line_buffering=True)
    with tempfile.TemporaryDirectory(prefix="celeriac-job-") as name:
        directory = Path(name)
        try:
            unpack(sys.argv[1], directory)
        except (OSError, zipfile.BadZipFile) as problem:
            sys.exit(f"celeriac: the code of the job cannot be unpacked: {problem}")
        sys.path.insert(0, name)
        os.environ["CELERIAC_ALGORITHMS_DIR"] = str(directory / "algorithms")
        from celeriac.job.attempt import run

        try:
            return run(directory)
        finally:
            # A thread that the operator left behind would keep the job, and its cores, for ever.
            signal.signal(signal.SIGALRM, signal.SIG_DFL)
            signal.alarm(EXIT_TIMEOUT_S)


if __name__ == "__main__":
    sys.exit(main())
