"""Makes users' own algorithms importable, so that `multiprocessing` can pickle their functions.

Only `pickle` and relative imports load this package. Until then the algorithms are not in `sys.modules`, so cloudpickle
sends their functions by value, as the executors of Spark and Ray need them.
"""

import sys
import time

from ..manifests import registry

IMPORTED_AT = time.time()
__path__ = [str(folder) for folder in registry.user_directories()]
sys.modules.update(registry.user_modules)
