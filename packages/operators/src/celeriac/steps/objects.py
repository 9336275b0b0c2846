"""Pickles the value at an Object port, together with the user's classes and functions that it needs."""

from __future__ import annotations

import contextlib
import functools
import sys
import types
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any, NamedTuple

from ..dataframes.frames import describe_value
from ..errors import InvalidInput, OperatorError
from ..storage.folders import Unstorable, list_entries
from .class_fingerprint import fingerprint_class
from .devices import load_pickle
from .modules import PACKAGE, UserModules

# The module, the qualified name and the fingerprint of a user's class.
ClassKey = tuple[str, str, str]


class Pickled(NamedTuple):
    port: str
    path: Path
    class_name: str
    versions: dict[str, str]  # Of Python, and of the libraries that the pickle refers to, by their import names.


def pack_object(value: object, port: str, folder: Path, modules: UserModules) -> Pickled:
    """Raises Unstorable."""
    folder.mkdir()
    with (path := folder / f"{port}.pkl").open("wb") as file:
        libraries = dump_object(value, file, modules)
    list_entries(path)
    versions = {name: version for name in ("python", *sorted(libraries)) if (version := _find_version(name))}
    return Pickled(port, path, _name_class(value), versions)


def load_object(pickled: Pickled) -> Any:
    """Raises InvalidInput if this process has other versions, with which a pickle may load and still be wrong."""
    for name, version in pickled.versions.items():
        if (own := _find_version(name)) != version:
            raise InvalidInput(
                f'the object "{pickled.port}" was made with {name} {version}, but this process has {own or "none"}; '
                "use the same version in both places, or pass it as a file in a portable format"
            )
    with pickled.path.open("rb") as file:
        return load_pickle(file)


def dump_object(value: object, file: IO[bytes], modules: UserModules) -> set[str]:
    """Returns the import names of the libraries that the pickle refers to. Call it while `modules` are active."""
    import cloudpickle

    files = {name: getattr(module, "__dict__", {}).get("__file__") for name, module in list(sys.modules.items())}
    own = {name for name, path in files.items() if isinstance(path, str) and modules.name_file(path)}
    seen: set[str] = set()

    class Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
        def reducer_override(self, part: Any) -> Any:
            reduced = super().reducer_override(part)
            if isinstance(part, (type, types.FunctionType)):
                seen.add(str(part.__module__))
            if not isinstance(part, type) or part.__module__ not in own or reduced is NotImplemented:
                return reduced
            create, arguments, state, _, _, fill = reduced
            key = (part.__module__, part.__qualname__, fingerprint_class(part))
            return restore_class, (key, create, arguments), state, None, None, functools.partial(fill_class, key, fill)

    with contextlib.ExitStack() as stack:
        for module in {sys.modules[name] for name in own - cloudpickle.list_registry_pickle_by_value()}:
            cloudpickle.register_pickle_by_value(module)
            stack.callback(cloudpickle.unregister_pickle_by_value, module)
        try:
            Pickler(file, protocol=5).dump(value)
        except (OperatorError, MemoryError, OSError):
            raise
        except Exception as problem:
            raise Unstorable(
                f"pickling a {_name_class(value)} failed ({problem}); keep open files, connections, locks and "
                "generators out of it, or save it to a file and return the path"
            ) from None
    return {name.partition(".")[0] for name in seen - own} - {"celeriac", "cloudpickle", "__main__", PACKAGE}


# Stored pickles name the next two functions.
def restore_class(key: ClassKey, create: Callable[..., type], arguments: tuple[Any, ...]) -> type:
    """Prefers the reader's own copy of the class, so that `isinstance`, `==` and enums work as in one script."""
    return _find_class(key) or create(*arguments)


def fill_class(key: ClassKey, fill: Callable[[type, Any], object], restored: type, state: Any) -> None:
    if restored is not _find_class(key):
        fill(restored, state)


def _find_class(key: ClassKey) -> type | None:
    """A file is a member of `PACKAGE` for its own operators, and has its plain name for those that import it."""
    module, qualified, fingerprint = key
    plain = module.removeprefix(f"{PACKAGE}.")
    for name in (f"{PACKAGE}.{plain}", plain, "__main__"):
        found: object = sys.modules.get(name)
        for part in qualified.split("."):
            found = getattr(found, part, None)
        if isinstance(found, type) and fingerprint_class(found) == fingerprint:
            return found
    return None


def _find_version(name: str) -> str | None:
    if name == "python":
        return "{}.{}".format(*sys.version_info)
    try:
        return str(getattr(__import__(name), "__version__", ""))
    except ImportError:
        return None


def _name_class(value: object) -> str:
    is_own = type(value).__module__.startswith(PACKAGE)
    return type(value).__name__ if is_own else describe_value(value).removeprefix("a ")
