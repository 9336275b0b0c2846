"""Django's settings for `turns_stored.py`."""

import os
from urllib.parse import urlsplit

database = urlsplit(os.environ["TURNS_DATABASE"])
SECRET_KEY = "test"
USE_TZ = True
INSTALLED_APPS = ["django_celery_beat"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": database.path[1:],
        "USER": database.username,
        "PASSWORD": database.password,
        "HOST": database.hostname,
        "PORT": database.port,
    }
}
