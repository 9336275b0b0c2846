from celery import shared_task

from .models import Order


@shared_task(name="billing.issue_invoice")
def issue_invoice(order_id, amount, placed_at):
    raise NotImplementedError("billing/tasks.ts runs this task")


@shared_task(name="billing.quote")
def quote(amount):
    raise NotImplementedError("billing/tasks.ts runs this task")


@shared_task(name="shop.attach_invoice")
def attach_invoice(order_id, invoice):
    order = Order.objects.get(id=order_id)
    order.invoice = invoice
    order.save(update_fields=["invoice"])
