"""Makes a Python process behave as on TEST_SYSTEM, which is darwin or win32, as far as our code can tell."""

import importlib
import json
import os
import signal
import socket
import sys
import types
import urllib.request

SYSTEM, FIRST_PID = os.environ["TEST_SYSTEM"], os.getpid()


def refuse_linux(event, arguments):
    if event == "open" and arguments[0] == "/proc/self/maps":
        return  # threadpoolctl sees the real system, and needs it there.
    if event in ("open", "os.listdir", "os.scandir") and str(arguments[0]).startswith(
        "/proc"
    ):
        raise FileNotFoundError(arguments[0])
    if event == "ctypes.dlsym" and arguments[1] in (
        "prctl",
        "unshare",
        "renameat2",
        "mallopt",
        "malloc_trim",
    ):
        raise AttributeError(arguments[1])
    if event == "os.fork" and os.environ.get("CELERIAC_START_METHOD") == "exec":
        os.abort()


def ask_for_proxies():
    if os.getpid() != FIRST_PID:
        os.abort()
    return json.loads(os.environ.get("TEST_SYSTEM_PROXIES", "{}"))


def remove(module, names):
    for name in names.split():
        vars(module).pop(name, None)


sys.addaudithook(refuse_linux)
remove(os, "sched_getaffinity O_PATH")
if SYSTEM == "darwin":
    scproxy = sys.modules["_scproxy"] = types.ModuleType("_scproxy")
    scproxy._get_proxies = ask_for_proxies
    scproxy._get_proxy_settings = lambda: {
        "exclude_simple": False,
        "exceptions": ["*.local"],
    }
    urllib.request.getproxies = lambda: (
        urllib.request.getproxies_environment() or ask_for_proxies()
    )
else:
    # These choose their own POSIX parts by the real system.
    for name in ("asyncio", "concurrent.futures.thread", "subprocess"):
        importlib.import_module(name)
    sys.modules.update(dict.fromkeys(["fcntl", "resource", "pwd", "grp", "termios"]))
    remove(
        os, "fork register_at_fork killpg setsid getuid geteuid posix_spawn O_NOFOLLOW"
    )
    remove(
        signal,
        "SIGALRM SIGCHLD SIGHUP SIGKILL SIGQUIT SIGURG setitimer pthread_sigmask",
    )
    remove(socket, "AF_UNIX")

# Other libraries must keep seeing the system that they were built for.
real, sys.platform = sys.platform, SYSTEM
try:
    importlib.import_module("celeriac.runtime.system")
finally:
    sys.platform = real
