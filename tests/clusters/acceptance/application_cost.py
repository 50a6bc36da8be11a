"""A benchmark: the CPU time of an application, beside the same worker as a cluster with a client.

Both get ten orders and one crash of the worker. The application also makes reference runs, once for
all seeds. The benchmark then measures the whole sweep of the template."""

import json
import os
import shutil
import sys
from pathlib import Path

from common import OUT, RECIPES, ROOT, aftermath
from cpu_time import print_figure, timed

APPLICATION = ROOT / "scenarios/applications/orders"
CRASH = """
[[fault]]
process-crash = { node = "worker1" }
at = { between = ["500ms", "1s"] }
for = "500ms"
"""
RATIO_MAX = 0.35
TEMPLATE_MAX_S = 30


def cost_s(name, file, seeds, *options):
    used_s, runs = timed(name, "run", file, "--seeds", f"0..{seeds}", "--jobs", "1", *options)
    assert [run["status"] for run in runs] == ["held"] * seeds
    return used_s


def correct_application():
    text = (APPLICATION / "orders.toml").read_text().split("[[case]]")[0]
    file = OUT / "orders.toml"
    file.write_text(f"here = {json.dumps(str(APPLICATION))}\n{text}{CRASH}")
    return file


# Under pyenv, `python3` is a shell script that costs more than the program that it starts.
os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
os.environ["AFTERMATH_CACHE"] = str(OUT / "cache")
shutil.rmtree(OUT / "cache", ignore_errors=True)

application = correct_application()
cold_s = cost_s("empty cache", application, 1)
cluster_s = cost_s("cluster", RECIPES / "orders.toml", 3, "--case", "idempotent insert") / 3
one_s = cost_s("one seed", application, 1)
ten_s = cost_s("ten seeds", application, 10)
further_s = (ten_s - one_s) / 9

print(f"a run of the cluster: {cluster_s:.2f} CPU s")
for what, run_s in [
    ("one seed with the reference runs", one_s),
    ("the same with an empty cache", cold_s),
    ("each of ten seeds, with the reference runs", ten_s / 10),
    ("one further run", further_s),
]:
    print(f"{what}: {run_s:.2f} CPU s, {run_s / cluster_s:.2f} of the cluster's")

aftermath(OUT / "shop", "init", "app")
template_s, _ = timed("template", "sweep", OUT / "shop/shop.toml", codes=(1,))
print_figure("each of ten seeds / cluster", ten_s / 10 / cluster_s, f"<= {RATIO_MAX}")
print_figure("sweep of the template, CPU s", template_s, f"<= {TEMPLATE_MAX_S}")
