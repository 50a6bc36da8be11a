"""The design and the names of this shop, and the values that it generates."""

import json
import os
import time
from types import SimpleNamespace

HERE = os.path.dirname(__file__)

with open(os.path.join(HERE, "settings.json")) as file:
    SETTINGS = json.load(file)

# It has the fields of `design.Design`.
DESIGN = SimpleNamespace(**SETTINGS["design"])
NAMES: dict[str, str] = SETTINGS["names"]


def random_id() -> str:
    return os.urandom(16).hex()


def now() -> str | int:
    if DESIGN.times == "iso":
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return int(time.time())
