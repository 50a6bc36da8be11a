"""A benchmark: the CPU time of a run from images, beside the same run from the machine's packages.

A Python worker copies ten orders from Redis into PostgreSQL, and crashes once. The third argument is
the folder of the images, and the fourth a Python that has the libraries of the image `shop`."""

import os
import sys

from common import OUT
from cpu_time import print_figure, timed

RUNS = 10
WORKER = """
import os, psycopg, redis
db = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
queue = redis.Redis("queue", decode_responses=True)
position = "0"
while True:
    batch = queue.xreadgroup("workers", "w", {"orders": position}, count=1, block=1000)
    if not batch or not batch[0][1]:
        position = ">"
        continue
    entry, order = batch[0][1][0]
    db.execute("insert into payments values (%s) on conflict do nothing", [order["n"]])
    queue.xack("orders", "workers", entry)
"""
SCENARIO = """
drain_within = "10s"
inputs.orders.stream = "orders"
outputs.payments = {{ sql = "select n from payments", key = ["n"] }}
fault = [{{ process-crash = {{ node = "worker" }}, at = {{ between = ["200ms", "700ms"] }}, for = "1s" }}]

[servers.db]
use = "postgres"
schema = "create table payments (n bigint primary key)"
{db}

[servers.queue]
use = "redis"
schema = "XGROUP CREATE orders workers 0 MKSTREAM"
{queue}

[[nodes]]
role = "worker"
{worker}
"""
FROM_PACKAGES = {"db": "", "queue": "", "worker": f"""start = 'exec {sys.argv[4]} "$HERE/worker.py"'"""}
FROM_IMAGES = {
    "db": 'image = "postgres:15"\nvars.POSTGRES_PASSWORD = "postgres"',
    "queue": 'image = "redis:7"\nstart = "--appendonly yes --appendfsync always"',
    "worker": 'image = "shop"\nstart = "python3 /worker.py"\nvolumes = ["./worker.py:/worker.py"]\n'
    'vars.DATABASE_URL = "postgresql://postgres:postgres@db"',
}


def cost_s(name, seeds):
    file = OUT / f"{name}.toml"
    used_s, runs = timed(f"{name}, {seeds}", "run", file, "--seeds", f"0..{seeds}", "--jobs", "1")
    assert [run["status"] for run in runs] == ["held"] * seeds
    return used_s


def run_s(name, parts):
    """The cost of one run with a warm cache, with its share of the reference runs."""
    (OUT / f"{name}.toml").write_text(SCENARIO.format(**parts))
    cost_s(name, 1)
    return cost_s(name, RUNS) / RUNS


os.environ["AFTERMATH_CACHE"] = str(OUT / "cache")
(OUT / "worker.py").write_text(WORKER)
(OUT / "images").unlink(missing_ok=True)
(OUT / "images").symlink_to(sys.argv[3])
packages_s, images_s = run_s("packages", FROM_PACKAGES), run_s("from images", FROM_IMAGES)
print(f"a run from packages takes {packages_s:.2f} CPU s, and one from images {images_s:.2f}")
print_figure("images / packages", images_s / packages_s, "<= 1.3")
