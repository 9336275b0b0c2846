"""The connection to Node.js. The body of a message follows its frame as raw bytes."""

from __future__ import annotations

import os
from typing import Any

from ..runtime.frames import Connection

Frame = dict[str, Any]


def connect(setup: Frame, **hello: str) -> Connection:
    link = Connection.open(setup["socket"])
    # An application may have set a default timeout, and a child can be idle for longer.
    link.stream.settimeout(None)
    link.send("hello", token=setup["token"], pid=os.getpid(), **hello)
    return link


def receive(link: Connection) -> Frame | None:
    """Gives None when Node.js has closed the connection."""
    frame = link.receive()
    if frame is not None and "message" in frame:
        frame["message"]["body"] = link.receive_bytes(frame["message"].pop("bytes"))
    return frame
