from django_celery_beat.schedulers import DatabaseScheduler


class OwnDatabaseScheduler(DatabaseScheduler):
    def apply_async(self, entry, *args, **kwargs):
        entry.options["headers"] = {"scheduled": True}
        return super().apply_async(entry, *args, **kwargs)
