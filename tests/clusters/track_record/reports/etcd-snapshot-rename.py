#!/usr/bin/env python3
"""Cuts the power of one etcd member just after it has caught up from its leader's snapshot.

The bug has shown if a linearizable read from that member then lacks acknowledged keys. The control
syncs the member's folder `snap` before the power loss. See etcd-snapshot-rename.md.
"""

import base64
import json
import time
from pathlib import Path

from disk import Disk, sync
from experiment import Trial, arguments, main, require, wait_until
from process import Process
from web import request

KEYS_BEFORE, KEYS = 30, 330


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Member:
    process: Process

    def __init__(self, trial: Trial, number: int, parent: Path) -> None:
        self.trial = trial
        self.name = f"m{number}"
        self.port = number * 10000 + 2379
        self.data = parent / self.name

    def start(self) -> None:
        client = f"http://127.0.0.1:{self.port}"
        peer = f"http://127.0.0.1:{self.port + 1}"
        cluster = ",".join(f"m{n}=http://127.0.0.1:{n}2380" for n in (1, 2, 3))
        options = ["--name", self.name, "--data-dir", str(self.data), "--initial-cluster", cluster]
        options += ["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer]
        options += ["--listen-client-urls", client, "--advertise-client-urls", client]
        # These two limits only let a short absence need a snapshot.
        options += ["--snapshot-count", "20", "--snapshot-catchup-entries", "5"]
        self.process = Process(self.trial, self.name, [self.trial.options.server, *options])

    def call(self, method: str, **fields: object) -> dict[str, str]:
        """Repeats a request until the member answers it, which it cannot during an election."""
        deadline = time.monotonic() + 60
        while True:
            self.process.require_running()
            status, answer = request(self.port, f"/v3/kv/{method}", json.dumps(fields))
            if status == 200:
                return json.loads(answer)
            require(time.monotonic() < deadline, f"{self.name} does not serve: {answer}")
            time.sleep(0.2)

    def put(self, numbers: range) -> None:
        for number in numbers:
            self.call("put", key=encoded(f"k{number}"), value=encoded("xxxx"))

    def count(self) -> int:
        """Counts the keys by a linearizable read, which is the default."""
        answer = self.call("range", key=encoded("k"), range_end=encoded("l"), count_only=True)
        return int(answer.get("count", 0))


def experiment(trial: Trial) -> bool:
    disk = Disk(trial, trial.options.file_system)
    healthy = Member(trial, 1, trial.folder)
    member = Member(trial, 3, disk.path)
    for each in healthy, Member(trial, 2, trial.folder), member:
        each.start()

    healthy.put(range(KEYS_BEFORE))
    require(member.count() == KEYS_BEFORE, "m3 lacks keys before any fault")
    # A member commits its database every 100 ms.
    time.sleep(0.3)
    member.process.kill()
    disk.sync()
    healthy.put(range(KEYS_BEFORE, KEYS))
    trial.say(f"m3 is killed with {KEYS_BEFORE} keys. The others go on to {KEYS} keys.")

    member.start()
    closed = "closed old backend file"
    wait_until(lambda: member.process.lines(closed), "m3 had installed a snapshot", every_s=0.005)
    snap = member.data / "member/snap"
    if trial.control:
        sync(snap)
        trial.say("The script syncs member/snap when m3 has installed a snapshot.")
    time.sleep(trial.options.delay)
    member.process.kill()
    disk.lose_power()
    trial.say(f'm3 loses power {trial.options.delay:g} s after it has logged "{closed}".')
    databases = sorted(path.name for path in snap.glob("*db"))
    trial.say(f"On {trial.options.file_system}, member/snap then has {databases}.")

    member.start()
    require(healthy.count() == KEYS, "m1 lacks keys, although it had no fault")
    trial.say(f"Linearizable reads count {KEYS} keys on m1 and {member.count()} on m3.")
    if member.count() == KEYS:
        return False
    for line in member.process.lines("Skipping snapshot backend"):
        trial.say("m3 has logged " + line[line.find('"msg"') :].rstrip("}"))

    # A member that was only slow to catch up would have all keys after this.
    member.put(range(KEYS, KEYS + 1))
    member.process.kill()
    member.start()
    trial.say(f"After one more key and a restart, m1 has {healthy.count()} and m3 has {member.count()}.")
    return member.count() < healthy.count()


if __name__ == "__main__":
    parser = arguments(__doc__, "the program etcd")
    parser.add_argument("--file-system", choices=["ext4", "xfs"], default="ext4")
    parser.add_argument(
        "--delay", type=float, default=0, help="seconds from the snapshot to the power loss (default: 0)"
    )
    main(experiment, parser)
