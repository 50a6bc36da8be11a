from typing import Any, ClassVar

from django.contrib.auth.hashers import make_password
from django.db import migrations, models


def add_customer(apps: Any, _editor: Any) -> None:
    apps.get_model("auth", "User").objects.create(username="ann", password=make_password("tulips"))


class Migration(migrations.Migration):
    dependencies: ClassVar = [("auth", "0012_alter_user_first_name_max_length")]
    operations: ClassVar = [
        migrations.CreateModel(
            name="Order",
            fields=[
                ("reference", models.TextField(primary_key=True, serialize=False)),
                ("amount", models.IntegerField()),
                ("status", models.TextField(default="open")),
            ],
        ),
        migrations.RunPython(add_customer),
    ]
