from datetime import datetime
from decimal import Decimal
from uuid import UUID

from celery import shared_task

from .models import Order


@shared_task(name="billing.issue_invoice")
def issue_invoice(order_id: UUID, amount: Decimal, placed_at: datetime) -> None:
    raise NotImplementedError("billing/tasks.ts runs this task")


@shared_task(name="billing.quote")
def quote(amount: Decimal) -> Decimal:
    raise NotImplementedError("billing/tasks.ts runs this task")


@shared_task(name="shop.attach_invoice")
def attach_invoice(order_id: str, invoice: dict[str, object]) -> None:
    order = Order.objects.get(id=order_id)
    order.invoice = invoice
    order.save(update_fields=["invoice"])
