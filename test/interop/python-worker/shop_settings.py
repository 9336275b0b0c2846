"""Django's settings for the long form of the comparison, in which results are stored with `django-db`."""

import json
import os

SECRET_KEY = "test"
USE_TZ = True
INSTALLED_APPS = ["django_celery_results"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.sqlite3",
        "NAME": os.path.join(json.loads(os.environ["SHOP_SETUP"])["folder"], "shop.db"),
        "OPTIONS": {"timeout": 60, "transaction_mode": "IMMEDIATE"},
    }
}
