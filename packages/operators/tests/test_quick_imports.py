"""The warm parent skips optional work when it imports SciPy. A newer SciPy in the lock file fails here."""

import subprocess
import sys

PROGRAM = """
import sys
from celeriac.runner.__main__ import preload

preload()
import numpy
from scipy import stats
from scipy._lib._docscrape import FunctionDoc

assert "numpy.f2py" not in sys.modules and "numpy.testing" not in sys.modules
numpy.testing.assert_equal(stats.rankdata([3, 1, 2]), [3, 1, 2])
assert numpy.testing is sys.modules["numpy.testing"]
assert stats.gmean.__doc__.startswith("Compute") and "Array API Standard Support" not in stats.gmean.__doc__
assert FunctionDoc(stats.gmean)["Parameters"]
"""


def test_preloading_skips_tools_and_generated_notes_and_leaves_the_libraries_usable():
    ended = subprocess.run([sys.executable, "-c", PROGRAM], capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stderr
