"""The shop, with a task that reports what the command line has done to its process."""

import os

from shop import app


@app.task(name="surroundings", celeriac={"tags": ["tenant"]})
def surroundings(*, tenant):
    raise LookupError(f"{oct(os.umask(0))} {os.getcwd()}")
