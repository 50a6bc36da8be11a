"""Copies the files of $RUN/in to a partner, and stores how far it has got.

| DESIGN | how it differs from the correct one |
|---|---|
| ignores errors | a call that fails counts as made |
| new key | each attempt has another idempotency key |
| slow restart | it waits for 5 minutes before it works again |
| never restarts | it fails at every start but the first |
| saves at SIGTERM | its handler stores the position of what it has read, and not of what it has sent |
| checkpoint | every 8 s, it stores that same position |
"""

import json
import os
import signal
import sys
import time
from http.client import HTTPConnection
from pathlib import Path

DESIGN = os.environ["DESIGN"]
INBOX = Path(os.environ["RUN"], "in")
INBOX.mkdir(exist_ok=True)


def save(name, position):
    Path(f"{name}.new").write_text(str(position))
    os.rename(f"{name}.new", name)


def send(order):
    key = os.urandom(8).hex() if DESIGN == "new key" else order
    partner = HTTPConnection("partner", timeout=5)
    try:
        partner.request("POST", "/rpc", json.dumps({"method": "ship", "id": order}), {"Key": key})
        is_sent = partner.getresponse().status == 200
    except OSError:
        is_sent = False
    if not is_sent:
        time.sleep(0.2)
    return is_sent or DESIGN == "ignores errors"


def stop(*_):
    save("position", read if DESIGN == "saves at SIGTERM" else sent)
    sys.exit()


if Path("started").exists():
    assert DESIGN != "never restarts", "the lock file is still there"
    time.sleep(300 if DESIGN == "slow restart" else 0)
Path("started").touch()
read = sent = max((int(file.read_text()) for file in Path().glob("*tion")), default=0)
signal.signal(signal.SIGTERM, stop)
checkpoint_due = time.time() + 8
while True:
    while (INBOX / str(read + 1)).exists():
        read += 1
    time.sleep(0.15)
    if DESIGN == "checkpoint" and time.time() > checkpoint_due:
        checkpoint_due += 8
        save("last-position", read)
    while sent < read:
        sent += send(f"order-{sent + 1}")
    if sent == 4:
        time.sleep(5)
