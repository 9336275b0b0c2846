"""Makes users' own algorithms importable, so that `multiprocessing` can pickle their functions.

Only `pickle` imports this package. Until then the algorithms are not in `sys.modules`, so cloudpickle sends their
functions by value, as the executors of Spark and Ray need them.
"""

import sys

from ..manifests import registry

__path__ = [str(folder) for folder in registry.user_directories()]
sys.modules.update(registry.user_modules)
