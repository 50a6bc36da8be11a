"""Writes a design as a real API and worker with Redis and a mail service, and their scenario."""

import random
from pathlib import Path

from case import copy_runtime, node, output_tables, toml

from outages.design import Design

API = '''\
import os, socket, threading, time
from wire import answer_bytes, body_of, redis

TAKE = """
if not redis.call('SET', KEYS[1], ARGV[1], 'NX'{expiry}) then return 'locked' end
return redis.call('GET', 'balance') or '0'"""

STORE = """
local is_owner = redis.call('GET', 'lock') == ARGV[1]
if {is_fenced} and not is_owner then return 'expired' end
if redis.call('SADD', 'known', ARGV[2]) == 1 then
    redis.call('SET', KEYS[1], ARGV[3])
    redis.call('RPUSH', 'jobs', ARGV[2] .. ' ' .. ARGV[4])
end
if is_owner then redis.call('DEL', 'lock') end
return 'stored'"""


def handle(deposit):
    token = os.urandom(8).hex()
    balance = redis("EVAL", TAKE, 1, "lock", token)
    if balance == "locked":
        return {busy}
    balance = int(balance) + deposit["amount"]
    result = redis("EVAL", STORE, 1, "balance", token, deposit["id"], balance, time.time())
    return 201 if result == "stored" else 503


def serve(peer):
    with peer:
        if request := peer.recv(65536):
            try:
                status = handle(body_of(request))
            except (OSError, ValueError):
                status = 500
            peer.sendall(answer_bytes(status))


with socket.create_server(("", 8000)) as server:
    while True:
        threading.Thread(target=serve, args=[server.accept()[0]]).start()
'''

WORKER = """\
import itertools, os, time
from wire import Redis, call


def recover(queue):
    while queue("LMOVE", "active", "jobs", "RIGHT", "LEFT"):
        pass


def mail(queue, job):
    ref, queued = job.split()
    if {is_too_old}:
        return
    for attempt in itertools.islice(itertools.count(), {attempts}):
        if call("mail", "/mails", {{"ref": ref}})[0] == 200:
            return
        time.sleep({pause})
    {after_last_attempt}


try:
    recover(Redis())
except OSError:
    {on_recovery_error}
queue = script = None
must_recover = False
while True:
    try:
        if queue is None:
            queue = Redis()
            if {loads_script}:
                script = queue("SCRIPT", "LOAD", "return redis.call('INCR', KEYS[1])")
            if must_recover:
                recover(queue)
        job = queue("BLMOVE", "jobs", "active", "LEFT", "RIGHT", 0)
        if script:
            queue("EVALSHA", script, 1, "taken")
        mail(queue, job)
        queue("LREM", "active", 1, job)
    except OSError:
        {on_redis_error}
        time.sleep(10)
"""

AFTER_LAST_ATTEMPT = {
    "drop": "pass",
    "requeue": 'queue("RPUSH", "jobs", job)',
    "dead letter": 'queue("RPUSH", "dead", job)',
    "first dead letter": 'queue("LLEN", "dead") or queue("RPUSH", "dead", job)',
}

ON_REDIS_ERROR = {
    "exit": "os._exit(1)",
    "reconnect": "queue = None",
    "reconnect and recover": "queue, must_recover = None, True",
    "carry on": "pass",
}

LOADS_SCRIPT = {"never": "False", "once": "script is None", "at each connect": "True"}


def api(design: Design, chance: random.Random) -> str:
    return API.format(
        expiry=f", 'EX', {design.lease}" if design.lease else "",
        is_fenced=str(design.is_fenced).lower(),
        busy=chance.choice([409, 503]),
    )


def worker(design: Design) -> str:
    return WORKER.format(
        is_too_old=f"time.time() - float(queued) > {design.max_age}" if design.max_age else "False",
        attempts=design.attempts,
        pause=design.backoff or "2**attempt",
        after_last_attempt=AFTER_LAST_ATTEMPT[design.after_last_attempt],
        on_recovery_error={"exit": "raise", "log": "pass"}[design.on_recovery_error],
        loads_script=LOADS_SCRIPT[design.loads_script],
        on_redis_error=ON_REDIS_ERROR[design.on_redis_error],
    )


def scenario(design: Design, chance: random.Random) -> str:
    tables: dict[str, dict] = {"": {"about": str(design)}}
    # A lock that never expires shows only after the default wait.
    if design.lease:
        tables[""]["drain_within"] = f"{design.lease + 5}s"
    # The model knows that a job which is left in a list never moves again.
    tables["[servers.queue]"] = {"use": "redis", "not_pending": ["*"], "settings.hz": 1}
    tables["[servers.mail]"] = {"use": "http"}
    tables["[inputs.deposits]"] = {
        "http": "POST http://api:8000/deposits",
        "count": 3,
        "values.amount": [1, 10, 100],
    }
    outputs: dict[str, dict] = {
        "balance": {"keys": "balance"},
        "mails": {"calls": "POST /mails", "guarantee": "at-least-once"},
    }
    if chance.random() < 0.5:
        outputs["mails"]["key"] = ["ref"]
    if "dead letter" in design.after_last_attempt:
        outputs["dead"] = {"list": "dead", "given_up": True}
    nodes = [toml({"[[nodes]]": node(role)}) for role in ("api", "worker")]
    return "\n".join([toml(tables | output_tables(outputs)), *nodes])


def write(design: Design, chance: random.Random, folder: Path) -> Path:
    """Writes all files into a folder, and returns the path of the scenario."""
    copy_runtime(folder, "wire.py")
    (folder / "api.py").write_text(api(design, chance))
    (folder / "worker.py").write_text(worker(design))
    (folder / "wallet.toml").write_text(scenario(design, chance))
    return folder / "wallet.toml"
