"""The result of `Dag.test`. It answers the requests of `Run` from memory, so both have the same accessors."""

from __future__ import annotations

import shutil
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO
from urllib.parse import parse_qs, unquote

import pyarrow.parquet as pq

from ...artifacts.tables import TableArtifact, read_sidecar
from ...dataframes import frame_notes
from ...errors import describe
from ...storage import folders, storage, uris
from ...values.forms import decode
from ..documents import Document
from ..errors import CeleriacError, Json
from ..runs import Run, RunFailed
from ..target import Target
from ..transport import Transport
from .run_values import RUN_ID
from .tracked import StoredRecord
from .workspace import Workspace


@dataclass
class Outcome:
    """How an operator, its condition or one of its items has ended. `result` has the form that a worker sends."""

    id: str
    state: str
    result: Json = field(default_factory=dict)
    error: BaseException | None = None
    items: list[Outcome] | None = None
    # Further fields of the operator in the HTTP API.
    facts: Json = field(default_factory=dict)
    # Its lists come from the good items alone, so that not even code gets their gaps.
    hides_gaps: bool = False

    def read_values(self) -> Json:
        plain = self.result.get("metrics", {}) | self.result.get("values", {})
        return dict(decode(plain, self.result.get("values_form")))

    def list_gaps(self, name: str) -> set[int]:
        """The places in the list `name` of the items that were skipped, failed or gave no such value."""
        return {index for index, each in enumerate(self.items or ()) if name not in each.read_values()}

    def describe(self) -> Json:
        view: Json = {"id": self.id, "state": self.state, "error": self.error and describe(self.error)}
        view |= {"outputs": {}, "metrics": {}, "skipped": None, "started_at": None, "finished_at": None}
        return view | self.result | self.facts | ({} if self.items is None else {"items": {"total": len(self.items)}})


class StoredAnswers(Transport):
    def __init__(self, name: str, outcomes: list[Outcome], workspace: Workspace) -> None:
        super().__init__(Target("", Path(), Path(), None))
        self.outcomes = {each.id: each for whole in outcomes for each in (whole, *(whole.items or ()))}
        # Outputs are read from its folder, which exists for as long as it does.
        self._workspace = workspace
        has_failed = any(each.state == "failed" and not each.facts.get("allow_failure") for each in outcomes)
        self._run: Json = {"id": RUN_ID, "dag_name": name, "dag_version": 0, "context": workspace.context}
        self._run |= {"state": "failed" if has_failed else "succeeded", "operators": [*map(Outcome.describe, outcomes)]}

    def get(self, path: str, **query: object) -> Json:
        match [*map(unquote, path.split("/"))]:
            case ["runs"]:
                return {"items": [], "next_cursor": None}
            case ["runs", _]:
                return self._run
            case ["runs", _, "annotations"]:
                return {"tags": []}
            case ["runs", _, "operators", name]:
                if name not in self.outcomes:
                    raise CeleriacError(f"there is no item {name}; list them with items()")
                return self.outcomes[name].describe()
            case ["runs", _, "operators", name, "items"]:
                items = [each for each in self.outcomes[name].items or () if query.get("state") in (None, each.state)]
                return {"items": [each.describe() for each in items], "next_cursor": None}
            case ["runs", _, "operators", name, "outputs", port]:
                output = self.outcomes[name].result["outputs"][port]
                sidecar = read_sidecar(output["uri"])
                return {"operator_id": name, "rows": sidecar.get("rows"), "sidecar": sidecar, "preview": None, **output}
            case ["runs", _, "operators", name, "tracking", *part]:
                record = StoredRecord(self._workspace.folders.get(name))
                return record.read_curve(str(query["name"])) if part else record.view
            case [*_, "logs"]:
                raise CeleriacError("a test keeps no logs; its operators print to the output of your process")
        raise CeleriacError("a test registers no model; read the output of the operator that trained it")

    def send(self, method: str, path: str, *_body: object, **_options: object) -> Json:
        if method != "GET":
            raise CeleriacError("a test cannot be changed once it has ended; call test() again")
        return self.get(path)

    def download(self, path: str, file: IO[bytes]) -> None:
        operator, _, query = path.partition("/tracking/file?")
        if query:
            record = StoredRecord(self._workspace.folders[unquote(operator.rpartition("/")[2])])
            storage.download(str(record.find_file(parse_qs(query)["name"][0])), file)
            return
        output = self.get(path.rpartition("/")[0])
        uri = output["uri"]
        if path.endswith("format=frame"):
            with storage.open_read(uris.join(uri, frame_notes.FILE)) as stored:
                shutil.copyfileobj(stored, file)
        elif path.endswith("format=file"):
            name = output["sidecar"]["files"][0] if output["type"] == "Model" else folders.CONTENT_FILE
            storage.download(uris.join(uri, name), file)
        else:
            pq.write_table(TableArtifact(uri).read(), file)
        file.seek(0)


class LocalRun(Run):
    def __init__(self, answers: StoredAnswers, document: Document) -> None:
        super().__init__(answers, RUN_ID, document.relocate)
        self.url = ""
        self._outcomes = answers.outcomes

    def _describe_failure(self) -> RunFailed:
        """The failure has the frames of the user's exception, so that a post-mortem debugger stops in their code."""
        failure = super()._describe_failure()
        cause = self._outcomes[failure.operator or ""].error
        while cause is not None and getattr(cause, "user_traceback", None) and cause.__context__:
            cause = cause.__context__
        failure.args = (str(failure).partition("\n\nOn the worker:")[0],)
        failure.__cause__ = cause
        return failure.with_traceback(cause.__traceback__ if cause else None)
