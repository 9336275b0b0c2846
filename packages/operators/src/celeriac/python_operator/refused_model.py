"""Keeps a model that was refused after its training, which may have taken hours."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

from ..context import Context
from ..context.output_masking import holds_secret
from ..errors import InvalidInput, InvalidParams, InvalidValue
from ..tracking.journal import Channel
from ..tracking.recorder import Recorder
from .tracked import track


@contextlib.contextmanager
def keeping_refused(ctx: Context, file: Path) -> Iterator[None]:
    """The file joins those of `ctx.file`, which stay when an attempt fails."""
    try:
        yield
    except (InvalidInput, InvalidParams) as error:
        with contextlib.suppress(OSError, InvalidValue):
            if file.stat().st_size and not holds_secret(ctx, file):
                with file.open("rb") as content:
                    ending = {b"\x80": ".pkl", b"P": ".zip"}.get(content.read(1), "")
                name = f"refused-model{ending}"
                Recorder(Channel(ctx.hold(track).channel.folder, lambda _: None)).add_files(file, name)
                error.message += f'. The model is kept as "{name}"; download it from this operator\'s files'
                error.args = (error.message,)
        raise
