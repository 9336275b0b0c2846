from functools import cache
from uuid import UUID

from celery.result import AsyncResult
from django.db import transaction
from django.forms import modelform_factory
from django.http import HttpRequest, JsonResponse
from django.shortcuts import get_object_or_404
from django.views.decorators.http import require_POST

from celeriac import ApiError, Client

from . import tasks
from .models import Order

OrderForm = modelform_factory(Order, fields=["amount", "items"])
connect = cache(Client)


@require_POST
@transaction.atomic
def place_order(request: HttpRequest) -> JsonResponse:
    form = OrderForm(request.POST)
    if not form.is_valid():
        return JsonResponse(form.errors, status=400)
    order = form.save()
    # A UUID, a Decimal and a datetime. The call is sent only if the transaction commits.
    tasks.issue_invoice.delay_on_commit(order.id, order.amount, order.placed_at)
    return JsonResponse({"id": order.id}, status=201)


def show_order(request: HttpRequest, order_id: UUID) -> JsonResponse:
    order = get_object_or_404(Order, id=order_id)
    return JsonResponse({"id": order.id, "placed_at": order.placed_at, "invoice": order.invoice})


def show_quote(request: HttpRequest) -> JsonResponse:
    form = OrderForm(request.GET)
    if not form.is_valid():
        return JsonResponse(form.errors, status=400)
    result = tasks.quote.delay(form.cleaned_data["amount"])
    value = result.get(timeout=30, propagate=False)
    if result.failed():
        return JsonResponse({"task": result.id, "error": str(value)}, status=422)
    return JsonResponse({"task": result.id, "total": value})


@require_POST
def start_training(request: HttpRequest) -> JsonResponse:
    return JsonResponse({"training": tasks.retrain.delay().id}, status=202)


@require_POST
def start_release(request: HttpRequest) -> JsonResponse:
    return JsonResponse({"release": tasks.release_model.delay().id}, status=202)


def show_call(request: HttpRequest, call_id: UUID) -> JsonResponse:
    result = AsyncResult(str(call_id))
    state, info = result.state, result.info
    return JsonResponse({"state": state, **({"error": str(info)} if isinstance(info, Exception) else info or {})})


@require_POST
def decide_release(request: HttpRequest, release_id: UUID, approved: bool) -> JsonResponse:
    if not tasks.decide_release.delay(release_id=release_id, approved=approved).get(timeout=30):
        return JsonResponse({"error": "this release already has a decision"}, status=409)
    return JsonResponse({"approved": approved})


def show_risk(request: HttpRequest, order_id: UUID) -> JsonResponse:
    order = get_object_or_404(Order, id=order_id)
    try:
        scores = connect().model("returns@champion").predict_rows([{"amount": order.amount, "items": order.items}])
    except ApiError as error:
        return JsonResponse({"error": str(error)}, status=503)
    return JsonResponse(scores[0])
