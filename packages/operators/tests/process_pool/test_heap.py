"""What the allocator keeps. Each case has a process of its own, because the settings outlast it."""

import platform
import subprocess
import sys

import pytest

pytestmark = pytest.mark.skipif(platform.libc_ver()[0] != "glibc", reason="needs glibc")

PRELUDE = """
import ctypes, mmap, threading
from celeriac.runtime import heap

def held_mib():
    return int(open("/proc/self/statm").read().split()[1]) * mmap.PAGESIZE >> 20

def use(mib):
    len(b"x" * (mib << 20))

before = held_mib()
"""


def run(code):
    output = subprocess.run([sys.executable, "-c", PRELUDE + code], check=True, capture_output=True, text=True).stdout
    return [int(line) for line in output.split()]


def test_freed_memory_is_kept_within_the_block_only():
    within, after = run("""
with heap.reuse_freed_memory(heap.LARGE_ROWS):
    use(40)
    print(held_mib() - before)
ctypes.CDLL(None).malloc_trim(0)
use(80)
print(held_mib() - before)
""")
    assert within > 30
    assert after < 10


def test_the_memory_of_a_thread_can_be_given_back():
    (held,) = run("""
heap.share_one_heap()
thread = threading.Thread(target=lambda: [use(30), use(25)])
thread.start()
thread.join()
ctypes.CDLL(None).malloc_trim(0)
print(held_mib() - before)
""")
    assert held < 10
