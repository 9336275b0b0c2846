"""Loads the object of a stored model into the caller's process, and lets `Dag.test` use that model."""

from __future__ import annotations

import contextlib
import json
import shutil
import tempfile
import weakref
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any

from ...artifacts.models import ModelArtifact
from ...artifacts.tables import SIDECAR_FILE
from ...artifacts.transforms import parse, write_transform
from ...errors import OperatorError
from ...imported.archives import unpack
from ...imported.formats import read_model
from ...imported.objects.archive import read_archive
from ...imported.objects.host import Host
from ...steps.libraries import list_missing
from ...storage import commit, storage, strict_json, uris
from ..display import notify
from ..errors import CeleriacError, Json

Download = Callable[[IO[bytes]], None]

# Each entry lives as long as the object whose id is its key.
_copies: dict[int, ModelCopy] = {}


def find_copy(model: object) -> ModelCopy | None:
    return _copies.get(id(model))


class ModelCopy:
    """The files of a model in a temporary folder."""

    _sidecar: Json

    def __init__(self) -> None:
        self._directory = tempfile.TemporaryDirectory(prefix="celeriac-model-")
        weakref.finalize(self, self._directory.cleanup)
        self._folder = Path(self._directory.name)

    def load_version(self, download: Download) -> Any:
        with tempfile.NamedTemporaryFile() as archive:
            download(archive)
            archive.flush()
            unpack(Path(archive.name), self._folder, is_zip=False)
        (self._folder,) = self._folder.iterdir()
        self._sidecar = json.loads((self._folder / SIDECAR_FILE).read_bytes())
        return self._load()

    def load_output(self, download: Download, sidecar: Json) -> Any:
        self._sidecar = sidecar
        with self._model_file.open("wb") as file:
            download(file)
        return self._load()

    def store(self, prefix: Path) -> str:
        """Writes the model and its transforms as the outputs of an operator, and returns the model's URI."""
        count = len(self._sidecar.get("transforms") or [])
        files = [name for name in self._sidecar.get("chain", []) if name.startswith("transform-")]
        if len(files) < count:
            raise CeleriacError("this model was loaded without its transforms; deploy it, and load that version")
        outputs = commit.Outputs(uris.from_path(prefix))
        # A version's chain starts with the rules for reading requests, which a table does not need.
        own = files[len(files) - count :]
        for name in own:
            transform = parse((self._folder / name).read_bytes())
            write_transform(outputs.place(name), transform, {"created_by": {"operator_id": transform.kind}})
        sidecar = self._sidecar | {"files": [self._model_file.name], "transforms": [*map(outputs.uri, own)]}
        sidecar.pop("fitted_on", None)
        storage.write_bytes(uris.join(place := outputs.place("0"), SIDECAR_FILE), strict_json.dumps(sidecar))
        shutil.copy(self._model_file, uris.to_path(place))
        outputs.commit({})
        return outputs.uri("0")

    @property
    def _model_file(self) -> Path:
        return self._folder / Path(self._sidecar["files"][0]).name

    def _load(self) -> Any:
        try:
            model = self._read_object()
        except OperatorError as problem:
            raise CeleriacError(problem.message) from None
        if self._sidecar.get("transforms"):
            notify("note: this object takes prepared rows, because it does not repeat the model's transforms")
        _copies[id(model)] = self
        self._held = model  # An object without weak references is kept, so that no other gets its id.
        with contextlib.suppress(TypeError):
            weakref.finalize(model, _copies.pop, id(model))
            del self._held
        return model

    def _read_object(self) -> Any:
        artifact = ModelArtifact(uris.from_path(self._folder), self._sidecar)
        if "imported" not in self._sidecar:
            return artifact.estimator
        if artifact.is_object:
            manifest, content, _ = read_archive(self._model_file)
            sealed = self._sidecar["imported"].get("seal", {}).get("libraries", {})
            if missing := list_missing(manifest["libraries"] | sealed):
                notify(f"warning: the model may answer differently here; it was trained with {', '.join(missing)}")
            # The host owns the unpacked code. It must not keep the object alive in turn.
            self._host = Host(manifest, content)
            model, self._host.model = self._host.model, None
            return model
        flavor = self._sidecar["imported"].get("flavor")
        predictor, _ = read_model(uris.from_path(self._model_file), may_run_code=True, flavor=flavor)
        if predictor.fitted is None:
            raise CeleriacError(
                f"this {predictor.library} model is not stored as a Python object; "
                "get its files with `celeriac models download`, and open them with its own library"
            )
        return predictor.fitted
