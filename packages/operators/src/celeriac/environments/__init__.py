"""Cached Python environments for the user's requirements, and objects that live in them. See ADR 0031.

environment = prepare(["holidays==0.60"])
remote = environment.start("package.module:Class", argument)
answer = remote.call("method", table)

caller ──request──> runner's parent ──> warm parent of the environment ──fork()──> host
   └────────────────────────────── calls and answers ───────────────────────────────┘
"""

from .environment import Environment, prepare
from .messages import Callback
from .remote import Remote, close_remotes, remote_bytes
from .requirements import UnusableRequirements

__all__ = [
    "Callback",
    "Environment",
    "Remote",
    "UnusableRequirements",
    "close_remotes",
    "prepare",
    "remote_bytes",
]
