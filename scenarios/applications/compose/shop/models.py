from django.db import models


class Order(models.Model):
    """Its status goes from "open" over "placed" to "paid"."""

    reference = models.TextField(primary_key=True)
    amount = models.IntegerField()
    status = models.TextField(default="open")
