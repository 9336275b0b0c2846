"""What a worker's host gives to one attempt: its GPUs, its processors, and the local copies of tables."""

from __future__ import annotations

import contextlib
import math
import os
from collections.abc import Callable
from typing import Any

from ..artifacts.tables import TableArtifact
from ..errors import OperatorError
from ..runtime import system
from ..runtime.processors import GRANTED_VARIABLE, share_cores
from ..storage import inventory, local_copies
from ..storage.local_copies import LocalCopies

GPUS_VARIABLE = "CUDA_VISIBLE_DEVICES"


class Host:
    """Acts on the `host` and `taken_cores` of a run frame and on the `grant` of its task."""

    def __init__(self, frame: dict[str, Any]) -> None:
        self._host = frame.get("host") or {}
        self._grant = frame["task"].get("grant") or {"milli_cpu": 0, "gpus": []}
        self._reserved_cores = math.ceil(self._grant["milli_cpu"] / 1000)
        self._taken_cores: int = frame.get("taken_cores", 0)

    def run(self, execute: Callable[[], dict[str, Any]]) -> dict[str, Any]:
        with share_cores(reserved=self._reserved_cores, taken=self._taken_cores, declared=self._host.get("cpus")):
            return self._run(execute)

    def _run(self, execute: Callable[[], dict[str, Any]]) -> dict[str, Any]:
        if not self._host:
            return execute()
        self._set_variables()
        settings = self._host["copies"]
        if settings is None:
            return execute()
        with inventory.session():  # The hints then need no request to the store.
            return self._run_with_copies(execute, settings)

    def _run_with_copies(self, execute: Callable[[], dict[str, Any]], settings: dict[str, Any]) -> dict[str, Any]:
        copies = LocalCopies(settings["directory"], settings["most_bytes"])
        token = local_copies.current.set(copies)
        try:
            result = execute()
        finally:
            local_copies.current.reset(token)
        if copies.found or copies.fetched:
            found, fetched = sum(copies.found.values()), sum(copies.fetched.values())
            local_copies.log.info("tables: %d bytes were on this host, %d were fetched from the store", found, fetched)
        for output in result["outputs"].values():
            if size := _held_bytes(output, copies):
                output["held"] = settings["site"] | {"bytes": size}
        return result

    def spoils_process(self) -> bool:
        """CUDA reads its variable once in a process and keeps memory on the device until that process ends."""
        if not self._host.get("shares_gpus"):
            return False
        return bool(self._grant["gpus"]) or system.may_have_loaded_cuda()

    def _set_variables(self) -> None:
        if self._host["shares_gpus"]:
            os.environ[GPUS_VARIABLE] = ",".join(self._grant["gpus"])
        if self._reserved_cores:
            os.environ[GRANTED_VARIABLE] = str(self._reserved_cores)
        else:
            os.environ.pop(GRANTED_VARIABLE, None)


def _held_bytes(output: dict[str, Any], copies: LocalCopies) -> int:
    # The attempt is committed by now, and must not fail for the sake of a hint.
    with contextlib.suppress(OSError, ValueError, OperatorError):
        content = TableArtifact(output["uri"]).content if output["type"] == "Table" else None
        if content is not None and copies.has(*content):
            return content[1]
    return 0
