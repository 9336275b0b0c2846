"""Under libfaketime 0.9.10, `time.sleep` fails with EINVAL, because the library shifts its monotonic deadline."""

import threading
import time

time.sleep = lambda seconds: threading.Event().wait(seconds)
