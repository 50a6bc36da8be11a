"""Writes a design as a real worker with SQLite and a bank, and its scenario."""

import random
import textwrap
from pathlib import Path

from case import copy_runtime, node, output_tables, toml

from stops.design import Design

# A worker looks at its flag every 5 s. That and a job of 2 s fit into the time until SIGKILL.
WORKER = '''\
import json, os, select, signal, socket, sys, time
from sqlite_database import Database
from wire import answer_bytes, body_of, call, redis
{supervisor}
db = Database("create table if not exists done (ref{unique}, amount, done_at)")
is_stopping = is_sleeping = False
wake_up, alarm = socket.socketpair()
{source}

def on_sigterm(*_):
    global is_stopping
    is_stopping = True
    {handler}


def sleep():
    global is_sleeping
    is_sleeping = True
    {sleep}
    is_sleeping = False


def charge(job):
    call("bank", "/charges", {{"ref": job["id"], "amount": job["amount"]}}, {key})


def store(job):
    db.change("insert or ignore into done values (?, ?, ?)", [job["id"], job["amount"], time.time()])


def do_effects(job):
{effects}


recover()
{install}
job = None
try:
    while not is_stopping:
        if job := take():
{steps}
            job = None
finally:
    if job:
        {cleanup}
'''

SUPERVISOR = """
signal.signal(signal.SIGTERM, lambda *_: None)
if os.fork():
    os.wait()
    sys.exit()
signal.signal(signal.SIGTERM, signal.SIG_DFL)
"""

LIST = """

def take():
    global text
    text = {take}
    return text and json.loads(text)


def ack(job):
    {ack}


def put_back(job):
    redis("LPUSH", "jobs", text)


def recover():
    while redis("LMOVE", "taken", "jobs", "RIGHT", "LEFT"):
        pass
"""

HTTP = """\
server = socket.create_server(("", 8000))


def take():
    global peer
    if select.select([server], [], [], 5)[0]:
        peer = server.accept()[0]
        request = peer.recv(65536)
        return request and body_of(request)


def ack(job):
    if peer.fileno() >= 0:
        peer.sendall(answer_bytes(202))
        peer.close()


def put_back(job):
    with open("unfinished.json", "w") as file:
        json.dump(job, file)


def recover():
    if os.path.exists("unfinished.json"):
        with open("unfinished.json") as file:
            do_effects(json.load(file))
        os.remove("unfinished.json")
"""

HANDLERS = {
    "finish": "",
    "hurry": 'alarm.send(b"!")',
    "raise": "sys.exit()",
    "raise in sleep": "if is_sleeping:\n        sys.exit()",
    "exit": "os._exit(0)",
}

CLEANUPS = {
    "none": "pass",
    "ack": "ack(job)",
    "put back": "put_back(job)",
    "flush": "do_effects(job)",
}


def block(steps: list[str], depth: int) -> str:
    lines = ["sleep()" if step == "sleep" else f"{step}(job)" for step in steps]
    return textwrap.indent("\n".join(lines), "    " * depth)


def source(design: Design) -> str:
    """The functions that take jobs and give them back."""
    if design.source == "http":
        return HTTP
    if design.acks_first:
        return LIST.format(take='redis("BLPOP", "jobs", 5)', ack="pass")
    return LIST.format(
        take='redis("BLMOVE", "jobs", "taken", "LEFT", "RIGHT", 5)',
        ack='redis("LREM", "taken", 1, text)',
    )


def worker(design: Design) -> str:
    has_handler = design.processes != "child without handler"
    sleep = "select.select([wake_up], [], [], {})" if design.handler == "hurry" else "time.sleep({})"
    return WORKER.format(
        supervisor=SUPERVISOR * (design.processes != "one"),
        unique=" unique" * design.skips_existing,
        source=source(design),
        handler=HANDLERS[design.handler],
        sleep=sleep.format(design.wait),
        key='job["id"]' if design.bank == "key" else None,
        effects=block(design.effects, 1),
        install="signal.signal(signal.SIGTERM, on_sigterm)" * has_handler,
        steps=block(design.job_steps(), 3),
        cleanup=CLEANUPS[design.cleanup],
    )


def scenario(design: Design, chance: random.Random) -> str:
    # A job that is done again comes after the stop, the restart and its own sleep.
    tables: dict[str, dict] = {"": {"about": str(design), "drain_within": f"{design.wait + 10}s"}}
    outputs: dict[str, dict] = {
        "done": {"sqlite": "app.db", "on": "worker", "sql": "select * from done"}
    }
    if design.bank != "none":
        tables["[servers.bank]"] = {"use": "http", "idempotency_header": "Idempotency-Key"}
        outputs["charges"] = {"calls": "POST /charges", "on": "bank"}
    destination = {"http": "POST http://worker:8000/jobs"}
    if design.source == "list":
        tables["[servers.queue]"] = {"use": "redis"}
        destination = {"list": "jobs"}
    tables["[[nodes]]"] = node("worker")
    # Without a fault, each job ends before the next one comes.
    load = {"count": 3, "every": f"{design.wait * 1000 + 300}ms", "values.amount": [5, 70, 900]}
    tables["[inputs.orders]"] = destination | load
    # The worker promises to do each job once, also if a client has to send it again.
    for keys in outputs.values():
        if design.source == "http":
            keys["end_to_end"] = True
        if chance.random() < 0.5:
            keys["key"] = ["ref"]
    return toml(tables | output_tables(outputs))


def write(design: Design, chance: random.Random, folder: Path) -> Path:
    """Writes all files into a folder, and returns the path of the scenario."""
    copy_runtime(folder, "wire.py", "sqlite_database.py")
    (folder / "worker.py").write_text(worker(design))
    (folder / "worker.toml").write_text(scenario(design, chance))
    return folder / "worker.toml"
