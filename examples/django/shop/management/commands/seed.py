import random
from decimal import Decimal

from django.core.management.base import BaseCommand

from shop.models import Order


class Command(BaseCommand):
    help = "Adds 500 synthetic past orders. Those with many items were returned more often."

    def handle(self, *args: object, **options: object) -> None:
        draw = random.Random(1)
        Order.objects.bulk_create(
            Order(amount=Decimal(draw.randint(500, 50_000)) / 100, items=items, returned=draw.gauss(items, 2) > 6)
            for items in draw.choices(range(1, 11), k=500)
        )
