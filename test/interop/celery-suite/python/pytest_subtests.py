"""The tests of older Celery versions import this plugin, which is now a part of pytest."""
