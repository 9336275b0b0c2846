"""Loads a pickle whose PyTorch tensors were on a device that this host lacks.

A pickled tensor is restored by a call of `torch.load` without `map_location`. It keeps its device if that exists.
"""

from __future__ import annotations

import functools
import importlib
import io
import pickle
from collections.abc import Callable
from typing import IO, Any

# PyTorch raises one of these for a missing device, depending on its build.
_NO_DEVICE = (RuntimeError, AssertionError, ImportError)


def load_pickle(content: bytes | IO[bytes]) -> Any:
    return _Unpickler(io.BytesIO(content) if isinstance(content, bytes) else content).load()


class _Unpickler(pickle.Unpickler):
    def find_class(self, module: str, name: str) -> Any:
        found = super().find_class(module, name)
        if (module, name) == ("torch.storage", "_load_from_bytes"):
            return functools.partial(_load_storage, found)
        return _choose_device if (module, name) == ("torch", "device") else found


def _load_storage(load: Callable[[bytes], Any], content: bytes) -> Any:
    torch = importlib.import_module("torch")
    try:
        return load(content)
    except _NO_DEVICE as error:
        if "out of memory" in str(error):
            raise  # Half of the model would stay on the GPU.
        return torch.load(io.BytesIO(content), map_location="cpu", weights_only=False)


def _choose_device(*arguments: Any) -> Any:
    """A wrapper often keeps the device to which it moves its inputs."""
    torch = importlib.import_module("torch")
    device = torch.device(*arguments)
    try:
        torch.empty(0, device=device)
    except _NO_DEVICE:
        return torch.device("cpu")
    return device
