"""The public names and signatures of the Python package, as one line per fact. `npm run surface` records them."""

import ast
import inspect
import pkgutil
import re
import sys
import textwrap
from importlib.util import find_spec
from pathlib import Path

import celeriac

# The manual tells users to import these.
DOCUMENTED = [
    "celeriac.call_times.install",
    "celeriac.connections.find_connection",
    "celeriac.errbacks.ErrorCallback",
    "celeriac.errbacks.RemoteErrorCallback",
    "celeriac.errors.InvalidInput",
    "celeriac.errors.InvalidParams",
    "celeriac.errors.OperatorError",
    "celeriac.history.install",
    "celeriac.signing.sign_tasks",
    "celeriac.spark.session.session",
    "celeriac.spark.tables.read_table",
    "celeriac.spark.tables.write_table",
    "celeriac.table_output.write_batches",
]
# Users receive instances of these classes, so their constructors are not public.
RECEIVED = {
    "ctx": "celeriac.context.Context",
    "ctx.table()": "celeriac.context.TableArtifact",
    "ctx.model()": "celeriac.context.ModelArtifact",
    "celeriac.StepContext.checkpoint": "celeriac.tracking.checkpoint.Checkpoint",
    "find_connection()": "celeriac.connections.Connection",
    "load_dag()": "celeriac.sdk.dag_files.DagFile",
    "operator()": "celeriac.sdk.operators.Operator",
    "run.files()": "celeriac.sdk.tracked.RunFile",
    **{f"celeriac.{name}": f"celeriac.{name}" for name in ("Approval", "Dag", "Model", "Output", "Run", "Step")},
}
PROTOCOLS = ("__call__", "__getitem__", "__iter__")
MANUAL = ("getting-started", "guide", "operations", "reference")


def describe_package():
    # `celery -A` names this module. Importing it would replace the current Celery app of the other tests.
    lines = ["celeriac.celery_app exists"] if find_spec("celeriac.celery_app") else []
    for name in {*DOCUMENTED, *(f"celeriac.{name}" for name in celeriac.__all__)} - {*RECEIVED}:
        lines += describe(name, pkgutil.resolve_name(name))
    for name, path in RECEIVED.items():
        lines += describe_members(name, pkgutil.resolve_name(path))
    for name in filter(is_public, dir(celeriac.ops)):
        lines += describe_call(f"celeriac.ops.{name}", getattr(celeriac.ops, name))
    return sorted({f"python {line}" for line in lines})


def omit_undocumented(lines):
    """Drops the names that the manual never mentions, such as the attributes of `ctx` that only our own code uses."""
    pages = (page for folder in MANUAL for page in (Path(__file__).parents[3] / "docs" / folder).rglob("*.md"))
    words = {*PROTOCOLS, *(word for page in pages for word in re.findall(r"\w+", page.read_text(encoding="utf-8")))}
    words |= {name.rpartition(".")[2] for name in DOCUMENTED}
    return [line for line in lines if line.split()[1].rpartition(".")[2] in words]


def is_public(name):
    return not name.startswith("_") or name in PROTOCOLS


def describe(name, value):
    yield f"{name} exists"
    if inspect.isfunction(value):
        yield from describe_call(name, value)
    elif inspect.isclass(value):
        yield from describe_members(name, value)
        if inspect.isfunction(value.__init__):
            yield from describe_call(name, value.__init__, skipped=1)
        if issubclass(value, Exception):
            yield from (f"{name} is caught as {base.__name__}" for base in value.__mro__[1:-2])
    else:
        yield from describe_members(name, type(value))


def describe_members(name, cls):
    package = cls.__module__.partition(".")[0]
    if package in sys.stdlib_module_names:
        return
    members = set()
    for base in cls.__mro__:
        if base.__module__.startswith(package):
            members |= {*vars(base), *inspect.get_annotations(base)}
            # Attributes of instances appear only in the source.
            for node in ast.walk(ast.parse(textwrap.dedent(inspect.getsource(base)))):
                match node:
                    case ast.Attribute(ast.Name("self"), attribute, ast.Store()):
                        members.add(attribute)
    for member in filter(is_public, members):
        value = getattr(cls, member, None)
        if inspect.isfunction(value) or inspect.ismethod(value):
            has_self = inspect.isfunction(inspect.getattr_static(cls, member))
            yield from describe_call(f"{name}.{member}", value, skipped=int(has_self))
        else:
            yield f"{name}.{member} is an attribute"


def describe_call(name, function, skipped=0):
    yield f"{name} is callable"
    for position, each in enumerate(list(inspect.signature(function).parameters.values())[skipped:]):
        if each.kind is each.VAR_POSITIONAL:
            yield f"{name} takes * from {position}"
        elif each.kind is each.VAR_KEYWORD:
            unpacked = re.search(r"Unpack\[.*?(\w+)\]", str(each.annotation))
            keys = function.__globals__[unpacked[1]].__annotations__ if unpacked else ["**"]
            yield from (f"{name} takes {key}" for key in keys)
        else:
            key = position if each.kind is each.POSITIONAL_ONLY else each.name
            yield f"{name} takes {key}"
            if each.kind is each.POSITIONAL_OR_KEYWORD:
                yield f"{name} takes {key} at {position}"
            if each.default is each.empty:
                yield f"{name} requires {key}"


def find_breaks(released, current):
    """The released facts that are gone, and the arguments that a released function newly requires."""
    released, current = set(released), set(current)
    removed = [line for line in released - current if " requires " not in line]
    added = [line for line in current - released if re.sub(" requires .*", " is callable", line) in released]
    return sorted([*(f"removed: {line}" for line in removed), *(f"added: {line}" for line in added)])


if __name__ == "__main__":
    print("\n".join(omit_undocumented(describe_package())))
