"""Seeds give the same records and histories twice. The second time the machine is
overloaded, and if the first user was root, the second is an ordinary one."""

import os
import shutil
import tempfile
from pathlib import Path

from common import (
    AFTERMATH,
    OUT,
    chosen,
    records,
    repeatable,
    seeds,
    seeds_option,
    systems,
)

CASES = {
    "template": "fenced",
    "chain": "power loss",
    "etcd": "linearizable reads",
    "sentinel": "WAIT 2",
    "nats": "all killed",
}
SEEDS = seeds(30)
NOBODY = ["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups"]

# Another user may be unable to enter the checkout.
with tempfile.TemporaryDirectory() as temporary:
    folder = Path(temporary)
    folder.chmod(0o755)
    files, outs = systems(folder), folder / "out"
    outs.mkdir()
    program = ["env", "-i", "-C", folder, "PATH=/usr/bin:/bin", shutil.copy(AFTERMATH, folder)]
    other = program
    if os.getuid() == 0:
        os.chown(outs, 65534, 65534)
        other = NOBODY + program
    try:
        for name, case in chosen(CASES):
            run = ["run", files[name], "--case", case, seeds_option(SEEDS), "--deterministic"]
            sides = [outs / f"{name}-quiet", outs / f"{name}-busy"]
            first = records(sides[0], *run, program=program)
            second = records(sides[1], *run, f"--jobs={3 * os.cpu_count()}", program=other)
            for key, record in first.items():
                is_same = repeatable(record) == repeatable(second[key])
                assert is_same, f"the records of {name} {key} differ"
                histories = [side / record["history"]["folder"] / "history.jsonl" for side in sides]
                assert histories[0].read_bytes() == histories[1].read_bytes(), histories
            assert len({record["trace_hash"] for record in first.values()}) == len(SEEDS)
            print(f"{name}: all {len(SEEDS)} seeds repeat", flush=True)
    finally:
        shutil.copytree(outs, OUT, dirs_exist_ok=True)
