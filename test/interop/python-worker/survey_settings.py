from shop_settings import *  # noqa: F403

INSTALLED_APPS = ["django_celery_beat"]
