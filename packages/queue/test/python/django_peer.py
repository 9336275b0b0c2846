"""django-celery-results on the database in DJANGO_DATABASE_URL. Answers each line of JSON with another."""

import json
import os
import sys
from datetime import datetime
from urllib.parse import unquote, urlsplit

import django
from celery import Celery, chord, group, signals
from celery.app.task import Context
from django.conf import settings
from django.core.management import call_command

url = urlsplit(os.environ["DJANGO_DATABASE_URL"])
database = {
    "ENGINE": "django.db.backends.postgresql",
    "NAME": url.path[1:],
    "USER": url.username,
    "PASSWORD": unquote(url.password or ""),
    "HOST": url.hostname,
    "PORT": url.port or "",
}
settings.configure(
    DATABASES={"default": database},
    INSTALLED_APPS=["django_celery_results"],
    USE_TZ=os.environ.get("DJANGO_USE_TZ") != "false",
    TIME_ZONE="Asia/Tokyo",
)
django.setup()


def create_app(**options):
    created = Celery(
        broker="memory://", backend="django-db", set_as_current=not options
    )
    created.conf.update(result_extended=True, **options)
    return created


app = create_app()
published = []


@signals.before_task_publish.connect
def note_published(sender, headers, body, **_):
    published.append(
        {
            "task": sender,
            "id": headers["id"],
            "group": headers["group"],
            "args": body[0],
        }
    )


def migrate(to=None):
    call_command("migrate", "django_celery_results", *([to] if to else []), verbosity=0)


def read(id):
    result = app.AsyncResult(id)
    value = result.get(timeout=10, propagate=False)
    return {
        "status": result.status,
        "repr": repr(value),
        "children": [child.id for child in result.children],
    }


def age_seconds(id):
    done = app.AsyncResult(id).date_done
    return {
        "is_naive": done.tzinfo is None,
        "seconds": (datetime.now(done.tzinfo) - done).total_seconds(),
    }


def store(
    id, status="SUCCESS", result=None, serializer=None, request=None, children=()
):
    backend = (
        app.backend
        if serializer is None
        else create_app(result_serializer=serializer).backend
    )
    context = Context(
        request or {}, id=id, _children=[app.AsyncResult(child) for child in children]
    )
    backend.store_result(
        id,
        ValueError(result) if status == "FAILURE" else result,
        status,
        request=context,
    )


def save_group(id, members):
    app.GroupResult(id, [app.AsyncResult(member) for member in members]).save()


def restore_group(id):
    return [member.id for member in app.GroupResult.restore(id, app=app)]


def take_published():
    taken = published[:]
    published.clear()
    return taken


def start_chord(size):
    chord(
        group([app.signature("member") for _ in range(size)]),
        app.signature("body"),
        app=app,
    ).apply_async()
    return take_published()


def end_member(id, group, result):
    """Does what a Python worker does when a member succeeds. Returns what it published."""
    app.backend.mark_as_done(
        id, result, Context(id=id, group=group, chord=dict(app.signature("body")))
    )
    return take_published()


operations = {
    each.__name__: each
    for each in (
        migrate,
        read,
        age_seconds,
        store,
        save_group,
        restore_group,
        start_chord,
        end_member,
    )
}
for line in sys.stdin:
    request = json.loads(line)
    try:
        answer = {"ok": operations[request.pop("do")](**request)}
    except Exception as error:
        answer = {"error": repr(error)}
    print(json.dumps(answer), flush=True)
