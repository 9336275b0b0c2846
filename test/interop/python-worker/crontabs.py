"""Prints seeded crontabs, and the times at which Celery's beat would fire each, around changes of the clocks."""

import json
import random
from datetime import UTC, datetime, timedelta

from celery import Celery
from celery.schedules import crontab

from celeriac.celery_worker.beat import describe_crontab

CHANGES = {
    "UTC": ["2028-02-29T00:00"],
    "Europe/Berlin": ["2027-03-28T01:00", "2027-10-31T01:00"],
    "America/Santiago": ["2027-04-04T03:00", "2027-09-05T04:00"],
    "Australia/Lord_Howe": ["2027-04-03T15:00", "2027-10-02T15:30"],
}
FIELDS = [
    ["0", "30", "*/20", "10,50", "20,40", "5-7", "*/7"],
    ["*", "*", "2", "0", "1-3", "*/2", "23", "22-2"],
    ["*", "*", "*", "sun", "mon-fri", "sat,sun", "*/2"],
    ["*", "*", "*", "1-7", "*/2", "28-31", "2-30/3"],
    ["*", "*", "*", "*/3", "3,4,9,10"],
]

pick = random.Random(7)
cases = []
for zone, changes in CHANGES.items():
    app = Celery(set_as_current=False)
    app.conf.timezone = zone
    for change in changes * 60:
        now = datetime.fromisoformat(change).replace(tzinfo=UTC)
        now -= timedelta(minutes=pick.randrange(1, 150))
        fields = [pick.choice(each) for each in FIELDS]
        entry = crontab(*fields, app=app, nowfun=lambda: now.astimezone(app.timezone))
        times = [now]
        for _ in range(12):
            now += entry.remaining_estimate(entry.now())
            times.append(now)
        times = [each.timestamp() * 1_000 for each in times]
        cases.append({"cron": describe_crontab(entry), "zone": zone, "times": times})
print(json.dumps(cases))
