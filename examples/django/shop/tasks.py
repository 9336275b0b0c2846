from datetime import datetime
from decimal import Decimal
from uuid import UUID

import pandas as pd
from celery import shared_task

from celeriac import Client

from .models import Order
from .training import train_returns


@shared_task(name="billing.issue_invoice")
def issue_invoice(order_id: UUID, amount: Decimal, placed_at: datetime) -> None:
    raise NotImplementedError("billing/tasks.ts runs this task")


@shared_task(name="billing.quote")
def quote(amount: Decimal) -> Decimal:
    raise NotImplementedError("billing/tasks.ts runs this task")


@shared_task(name="billing.release_model")
def release_model() -> dict[str, object]:
    raise NotImplementedError("billing/tasks.ts runs this task")


@shared_task(name="billing.decide_release")
def decide_release(release_id: UUID, approved: bool) -> bool:
    raise NotImplementedError("billing/tasks.ts runs this task")


@shared_task(name="shop.export_orders")
def export_orders() -> int:
    orders = pd.DataFrame(Order.objects.exclude(returned=None).values("amount", "items", "returned"))
    if orders.empty:
        raise ValueError("there are no past orders; run manage.py seed")
    return Client().upload(orders.astype({"amount": float, "returned": int}), "orders").id


@shared_task(name="shop.retrain", acks_late=True, celeriac={"concurrency": {"max": 1}})
def retrain() -> dict[str, object]:
    run = Client().run(train_returns, {"orders": export_orders()}).wait()
    return {"run": run.id, "metrics": run.metrics["evaluate"]}


@shared_task(name="shop.attach_invoice", celeriac={"tags": ["order_id"], "concurrency": {"key": "order_id", "max": 1}})
def attach_invoice(order_id: str, invoice: dict[str, object]) -> None:
    order = Order.objects.get(id=order_id)
    order.invoice = invoice
    order.save(update_fields=["invoice"])
