"""Takes the shop of docs/compose.md from its Compose file to a verdict, as that page does.

    shop.py PROGRAM OUT [IMAGES]

IMAGES is an OCI folder. Without it, aftermath takes the images from Docker. Root runs the program as
the user nobody, who then cannot read the machine's own PostgreSQL and Redis."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

EXAMPLE = Path(__file__).resolve().parents[2] / "scenarios/applications/compose"
NOBODY = 65534
WITHOUT_ROOT = f"""
[ ! -d /usr/lib/postgresql ] || mount -t tmpfs none /usr/lib/postgresql
[ ! -e /usr/bin/redis-server ] || mount --bind /dev/null /usr/bin/redis-server
exec setpriv --reuid {NOBODY} --regid {NOBODY} --clear-groups "$@"
"""


def aftermath(folder, *arguments, **variables):
    drops_root = ["unshare", "--mount", "sh", "-ec", WITHOUT_ROOT, "sh"] if os.geteuid() == 0 else []
    own = {"HOME": str(folder), "AFTERMATH_CACHE": str(folder / "cache"), **variables}
    command = [*drops_root, folder / "aftermath", *arguments]
    return subprocess.run(command, cwd=folder, env={**os.environ, **own}, check=False).returncode


def sweep(folder, idempotent, *options):
    """Writes the scenario of one version. Returns the exit code of its sweep, and its broken runs."""
    scenario = folder / "shop.toml"
    scenario.unlink(missing_ok=True)
    assert aftermath(folder, "init", "app", "--from", "compose.yaml", IDEMPOTENT=idempotent) == 0
    written = scenario.read_text()
    by_hand = (folder / "by-hand.toml.in").read_text()
    assert len([line for line in by_hand.splitlines() if line]) <= 15
    scenario.write_text(f"{by_hand}\n{written[written.index('[servers.db]'):]}")
    code = aftermath(folder, "sweep", "shop.toml", "--out", idempotent, *options)
    lines = (folder / idempotent / "records.jsonl").read_text().splitlines()
    return code, [run for run in map(json.loads, lines) if run["status"] == "broken"]


def check(folder, options):
    code, broken = sweep(folder, "no", "--faults", "process-crash", "--step", "/v1/charges")
    assert code == 1 and broken, code
    assert all((run["counts"]["duplicates"], run["counts"]["lost"]) == (1, 0) for run in broken)
    # The image has the same file as the project, so the finding names that one.
    calls = [call for run in broken for call in run["history"]["steps"].get("source", [])]
    lines = [(call["lines"][0]["file"], call["lines"][0]["code"]) for call in calls]
    assert lines == [("shop/tasks.py", "stripe.Charge.create("), ("shop/tasks.py", "order.save()")], lines
    # The customer's password is in the image, so the login needs the real one.
    packing = ["--archive", "twice.tar.gz", "--keep-secrets"]
    assert aftermath(folder, *broken[0]["replay"].split()[1:], *packing) == 0
    assert aftermath(folder, "replay", "twice.tar.gz", "--trust") == 1
    assert sweep(folder, "yes", *options) == (0, [])


with tempfile.TemporaryDirectory() as temporary:
    shop = Path(temporary)
    shutil.copytree(EXAMPLE, shop, dirs_exist_ok=True)
    shutil.copy(sys.argv[1], shop / "aftermath")
    if len(sys.argv) > 3:
        shutil.copytree(sys.argv[3], shop / "images")
    if os.geteuid() == 0:
        subprocess.run(["chown", "-R", f"{NOBODY}:{NOBODY}", shop], check=True)
    try:
        # The whole sweep takes several minutes, so the short size tries only the worker's crashes.
        is_full = os.environ.get("WHOLE_SWEEP") == "yes"
        check(shop, [] if is_full else ["--role", "worker", "--faults", "process-crash"])
    finally:
        for report in filter(Path.exists, [shop / "no", shop / "yes"]):
            shutil.copytree(report, Path(sys.argv[2]) / report.name, dirs_exist_ok=True)
