import uuid

from django.db import models
from django.utils import timezone


class Order(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    amount = models.DecimalField(max_digits=10, decimal_places=2)
    items = models.PositiveIntegerField()
    placed_at = models.DateTimeField(default=timezone.now)
    invoice = models.JSONField(null=True)
    returned = models.BooleanField(null=True)
