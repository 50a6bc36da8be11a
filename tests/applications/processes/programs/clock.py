"""Reports to a third party once a minute. $DESIGN says how it keeps its schedule over a restart."""

import gzip
import os
import socket
import time
from pathlib import Path

DESIGN = os.environ["DESIGN"]
PERIOD = 60
STATE = Path("schedules")


def report(slot):
    if DESIGN == "packs":
        with gzip.open(f"{time.time()}.gz", "wt") as file:
            file.write(f'{{"slot": {slot}}}')
            file.flush()
            time.sleep(2)
        return
    body = f'{{"job": "report", "slot": {slot}}}'
    if DESIGN == "new-ids":
        body = f'{{"job": "report", "id": "{os.urandom(16).hex()}"}}'
    with socket.create_connection(("monitor", 80)) as peer:
        peer.sendall(f"POST /ticks HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        peer.recv(65536)


def save(slots):
    STATE.with_suffix(".new").write_text(" ".join(map(str, slots)))
    STATE.with_suffix(".new").replace(STATE)


if DESIGN == "bursts" and STATE.exists():
    for slot in range(40):
        report(slot)
    time.sleep(1e6)

# The next slot of each schedule.
slots = [int(word) for word in STATE.read_text().split()] if STATE.exists() else []
if not STATE.exists() or DESIGN == "adds-at-start":
    slots.append(int(time.time() // PERIOD) + 1)
    save(slots)
while slots:
    slot = min(slots)
    time.sleep(max(0, slot * PERIOD - time.time()))
    slots.remove(slot)
    if DESIGN == "schedules-last":
        save(slots)
    following = int(time.time() // PERIOD) + 1
    if DESIGN == "saves-first":
        save([*slots, following])
    report(slot)
    slots.append(following)
    save(slots)
time.sleep(1e6)
