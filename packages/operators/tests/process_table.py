"""Other processes, as `ps` shows them on Linux and macOS."""

import subprocess

from machine import needs


def read_column(name):
    needs("ps")
    with subprocess.Popen(["ps", "-A", "-opid=", f"-o{name}="], stdout=subprocess.PIPE, text=True) as ps:
        return {int(pid): value for pid, value in map(str.split, ps.stdout) if int(pid) != ps.pid}


def is_running(pid):
    return not read_column("stat").get(pid, "Z").startswith("Z")


def list_children(parent):
    return {pid for pid, ppid in read_column("ppid").items() if int(ppid) == parent}
