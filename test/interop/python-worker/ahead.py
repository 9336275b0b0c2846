"""A short task, one call of which misbehaves while other calls wait behind it in its child."""

import array
import contextlib
import fcntl
import os
import stat
import termios
import time

from shop import FOLDER, app


def count_calls_behind():
    """The child's tickets are in its only pipe whose name has been deleted."""
    for descriptor in range(3, 64):
        with contextlib.suppress(OSError):
            status = os.fstat(descriptor)
            if stat.S_ISFIFO(status.st_mode) and status.st_nlink == 0:
                waiting = array.array("i", [0])
                fcntl.ioctl(descriptor, termios.FIONREAD, waiting)
                return waiting[0] // 4
    return 0


def is_chosen(how):
    if (FOLDER / how).exists() or count_calls_behind() == 0:
        return False
    try:
        (FOLDER / how).mkdir()
    except FileExistsError:
        return False
    return True


def step(self, how):
    with open(FOLDER / "steps", "a") as file:
        file.write(f"{self.request.id} {os.getpid()}\n")
    if not is_chosen(how):
        return
    (FOLDER / f"chosen-{how}").write_text(self.request.id)
    if how == "exit":
        os._exit(1)
    while how == "wait" and not (FOLDER / "go").exists():
        time.sleep(0.02)


for name in ("early", "late"):
    app.task(name=name, bind=True, ignore_result=True, acks_late=name == "late")(step)
