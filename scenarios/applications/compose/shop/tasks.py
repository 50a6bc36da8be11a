import os
from typing import Any

import django
import stripe
from celery.signals import worker_ready
from django.apps import apps

from shop.queue import app

django.setup()
stripe.api_key = os.environ["STRIPE_API_KEY"]


@app.task(name="charge", autoretry_for=(Exception,), default_retry_delay=1)
def charge() -> None:
    """Charges all placed orders, so the next task makes up for one that is lost."""
    for order in apps.get_model("shop", "Order").objects.filter(status="placed").order_by("pk"):
        stripe.Charge.create(
            amount=order.amount,
            currency="eur",
            description=order.reference,
            idempotency_key=order.reference if os.environ["IDEMPOTENT"] == "yes" else None,
        )
        order.status = "paid"
        order.save()


@worker_ready.connect
def catch_up(**_: Any) -> None:
    charge.delay()
