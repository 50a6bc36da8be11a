"""Measures what PostgreSQL needs to deduplicate and to commit outputs: measure.py BIN_FOLDER

Each figure is a difference in the CPU time of a server in single-user mode, which has no network and
no other process. Time spent waiting for the disk is not in it. The best of three runs counts.
"""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROWS = 1_000_000
BATCH = 100
COMMITS = 5_000
TABLE = "CREATE TABLE outputs (id uuid {key}, value bigint)"
INSERT = "INSERT INTO outputs SELECT gen_random_uuid(), n FROM generate_series(1, {rows}) n"
SIZE = "SELECT pg_indexes_size('outputs') AS bytes"
# PostgreSQL refuses to run as root.
USER = "nobody" if os.getuid() == 0 else None


def serve(programs, data, statements):
    """Returns the CPU time of a server that executes the statements, in seconds, and its output."""
    before = os.times()
    command = [programs / "postgres", "--single", "-D", data, "-c", "max_prepared_transactions=1"]
    command += ["-c", "exit_on_error=on", "postgres"]
    text = "\n".join(statements) + "\n"
    ran = subprocess.run(
        command, input=text, user=USER, cwd="/", check=True, capture_output=True, text=True
    )
    after = os.times()
    seconds = after.children_user + after.children_system
    return seconds - before.children_user - before.children_system, ran.stdout


def best(programs, data, key, statements):
    runs = []
    for _ in range(3):
        serve(programs, data, ["DROP TABLE IF EXISTS outputs", TABLE.format(key=key)])
        runs.append(serve(programs, data, [*statements, SIZE]))
    seconds, output = min(runs)
    return seconds, int(re.search(r'bytes = "(\d+)"', output)[1])


def main():
    programs = Path(sys.argv[1])
    batch, row = INSERT.format(rows=BATCH), INSERT.format(rows=1)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o777)
        data = Path(folder) / "data"
        subprocess.run(
            [programs / "initdb", data], user=USER, cwd="/", check=True, capture_output=True
        )
        plain, _ = best(programs, data, "", [batch] * (ROWS // BATCH))
        unique = [f"{batch} ON CONFLICT DO NOTHING"] * (ROWS // BATCH)
        deduplicated, index_bytes = best(programs, data, "PRIMARY KEY", unique)
        together, _ = best(programs, data, "", ["BEGIN", *[row] * COMMITS, "COMMIT"])
        transaction = ["BEGIN", row, "PREPARE TRANSACTION 'a'", "COMMIT PREPARED 'a'"]
        apart, _ = best(programs, data, "", transaction * COMMITS)
    subprocess.run([programs / "postgres", "--version"], check=True)
    print(f"a plain write: {plain / ROWS * 1e6:.1f} us")
    print(f"a lookup: {(deduplicated - plain) / ROWS * 1e6:.1f} us more")
    print(f"an id: {index_bytes / ROWS:.0f} bytes")
    print(f"a two-phase commit: {(apart - together) / COMMITS * 1e6:.0f} us")


if __name__ == "__main__":
    main()
