"""In each runtime, the runs of a sweep skip the start, and each equals its whole run."""

import re
import shutil
import subprocess

from common import AFTERMATH, OUT, ROOT, chosen

# The scenario of each example, and its correct case.
EXAMPLES = {
    "idempotency-key": ("payments.toml", "idempotency key"),
    "idempotent-consumer": ("deposits.toml", "idempotent consumer"),
    "outbox": ("shop.toml", "outbox"),
    "rust-postgres": ("warehouse.toml", "key in transaction"),
    "spring-jpa": ("shop.toml", "one transaction"),
}

for name, (scenario, case) in chosen(EXAMPLES):
    shutil.rmtree(OUT / name, ignore_errors=True)
    command = [AFTERMATH, "sweep", ROOT / "scenarios/applications" / name / scenario, "--case", case]
    command += ["--faults", "process-crash,lost-reply", "--limit", "2", "--jobs", "1"]
    command += ["--skip-start", "always", "--audit", "100%", "--out", OUT / name]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{command}: {done.returncode}\n{done.stdout}{done.stderr}"
    notes = re.findall(r".* the start.*", done.stderr)
    assert notes == ["3 runs skipped the start; whole runs confirmed 3"], f"{name}: {notes}"
    print(f"{name}: {notes[0]}")
