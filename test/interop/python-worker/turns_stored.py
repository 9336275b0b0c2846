"""Subclasses of django-celery-beat's and RedBeat's schedulers. As a program, it edits an entry as an admin would."""

import json
import os
import sys
from datetime import UTC, datetime, timedelta

from shop import SETUP, app, wait_for_mark
from turns import Noting, write

YESTERDAY = datetime.now(UTC) - timedelta(days=1)

app.conf.beat_schedule = {}
app.conf.beat_scheduler = "turns_stored:Scheduler"
app.conf.beat_max_loop_interval = 0.2

if "DJANGO_SETTINGS_MODULE" in os.environ:
    import django

    django.setup()
    from django.core.management import call_command
    from django_celery_beat.models import IntervalSchedule, PeriodicTask
    from django_celery_beat.schedulers import DatabaseScheduler

    class Scheduler(Noting, DatabaseScheduler):
        def apply_async(self, entry, *args, **kwargs):
            if entry.name == "outage":
                write("sending", entry.name)
                wait_for_mark("go")
            return super().apply_async(entry, *args, **kwargs)

    def save(name, label, seconds, enabled):
        call_command("migrate", verbosity=0)
        interval, _ = IntervalSchedule.objects.get_or_create(
            every=seconds, period="seconds"
        )
        fields = {"interval": interval, "args": json.dumps([label]), "enabled": enabled}
        overdue = {"task": "fired", "last_run_at": YESTERDAY}
        PeriodicTask.objects.update_or_create(
            name=name, defaults=fields, create_defaults={**fields, **overdue}
        )

else:
    from redbeat import RedBeatScheduler, RedBeatSchedulerEntry

    app.conf.redbeat_redis_url = SETUP["broker"]
    app.conf.redbeat_redis_options = {}
    app.conf.redbeat_key_prefix = f"{SETUP['key_prefix']}redbeat:"
    # This is what the default interval gives.
    app.conf.redbeat_lock_timeout = 1_500

    class Scheduler(Noting, RedBeatScheduler):
        pass

    def save(name, label, seconds, enabled):
        fields = {"args": [label], "enabled": enabled, "last_run_at": YESTERDAY}
        RedBeatSchedulerEntry(name, "fired", seconds, app=app, **fields).save()


if __name__ == "__main__":
    save(*json.loads(sys.argv[1]))
