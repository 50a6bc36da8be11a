"""Writes a design as a real shop with SQLite, a bank and another server, and its scenario."""

import random
import textwrap
from pathlib import Path

from case import copy_runtime, node, output_tables, toml

from errors.design import Design

SHOP = '''\
import os, socket, threading, time
from sqlite_database import Database
from wire import answer_bytes, body_of, call, redis

SCHEMA = "create table if not exists orders (ref primary key, amount, status, key, receipt)"
has_work = threading.Event()


class PassedOn(Exception):
    pass


class GivenUp(Exception):
    pass


def new_key():
    return os.urandom(16).hex()


def charge(ref, amount, key):
    while True:
        body = {{"ref": ref, "amount": amount{stamp}}}
        try:
            status, reply = call("bank", "/charges", body, {call_key})
        except OSError:
            {on_reset}
        if status >= 500:
            {on_5xx}
        if status == 422:
            {on_422}
        return reply["id"]


def notify(ref):
    while True:
        try:
            {notice}
                return
        except OSError:
            pass
        {on_notice_error}


def settle(db, ref):
    amount = db.value("select amount from orders where ref = ?", [ref])
    try:
{settle_steps}
    except GivenUp:
        db.change("update orders set status = 'failed' where ref = ?", [ref])


def handle(db, request):
    ref = request["id"]
    status = db.value("select status from orders where ref = ?", [ref])
    if status in {skipped}:
        return 200
    if status is None:
        row = [ref, request["amount"], new_key()]
        db.change("insert into orders values (?, ?, 'pending', ?, null)", row)
{rest}
with socket.create_server(("", 8000)) as server:
    while True:
        with server.accept()[0] as peer:
            if request := peer.recv(65536):
                peer.sendall(answer_bytes(handle(db, body_of(request))))
'''

IN_HANDLER = """\
    try:
        settle(db, ref)
    except PassedOn:
        {undo}return 502
    return 201


db = Database(SCHEMA)"""

IN_WORKER = """\
    has_work.set()
    return 202


def work(db):
    while True:
        has_work.clear()
        if ref := db.value("select min(ref) from orders where status = 'pending'"):
            try:
                settle(db, ref)
            except PassedOn:
                time.sleep({backoff})
        else:
            has_work.wait()


db = Database(SCHEMA)
threading.Thread(target=work, args=[Database(SCHEMA)]).start()"""

POLICIES = {
    "retry": "time.sleep(0.2); continue",
    "pass on": "raise PassedOn",
    "exit": "os._exit(1)",
    "ignore": "return None",
    "give up": "raise GivenUp",
}

KEYS = {
    "id": "ref",
    "stored": 'db.value("select key from orders where ref = ?", [ref])',
    "per handling": "new_key()",
}

# The condition under which each notice has succeeded.
NOTICES = {
    "none": "True",
    "mail": 'call("mail", "/mails", {"ref": ref})[0] == 200',
    "event": 'redis("RPUSH", "events", ref)',
    "counter": 'redis("INCR", f"sold:{ref}")',
}

NOTICE_OUTPUTS = {
    "mail": {"calls": "POST /mails", "on": "mail", "guarantee": "at-least-once"},
    "event": {"list": "events", "guarantee": "at-least-once"},
    "counter": {"keys": "sold:*"},
}


def source_of(step: str, design: Design) -> str:
    receipt = "receipt" if design.stores_receipt else "None"
    update = "update orders set status = 'paid', receipt = ? where ref = ?"
    return {
        "charge": f"receipt = charge(ref, amount, {KEYS.get(design.key)})",
        "notice": "notify(ref)",
        "mark": f'db.change("{update}", [{receipt}, ref])',
    }[step]


def shop(design: Design, chance: random.Random) -> str:
    if design.caller == "worker":
        # The longer wait outlasts the scenario's `drain_within`.
        rest = IN_WORKER.format(backoff=chance.choice([1, 60]))
    else:
        undo = 'db.change("delete from orders where ref = ?", [ref])\n        '
        rest = IN_HANDLER.format(undo=undo * design.undoes_order)
    steps = "\n".join(source_of(step, design) for step in design.settle_steps())
    return SHOP.format(
        stamp=', "sent_at": time.time()' * design.stamps_calls,
        call_key="new_key()" if design.key == "per call" else "key",
        on_reset=POLICIES[design.on_reset],
        on_5xx=POLICIES[design.on_5xx],
        on_422=POLICIES[design.on_422],
        notice=f"if {NOTICES[design.notice]}:",
        on_notice_error=POLICIES[design.on_notice_error],
        settle_steps=textwrap.indent(steps, " " * 8),
        skipped=design.skipped_statuses,
        rest=rest,
    )


def scenario(design: Design, chance: random.Random) -> str:
    tables: dict[str, dict] = {"": {"about": str(design), "drain_within": "3s"}}
    tables["[servers.bank]"] = {"use": "http", "idempotency_header": "Idempotency-Key"}
    if design.is_lenient:
        tables["[servers.bank]"]["lenient"] = True
    if chance.random() < 0.5:
        tables["[servers.bank]"]["reply.id"] = "ch_{call}"
    if design.notice == "mail":
        tables["[servers.mail]"] = {"use": "http"}
    elif design.notice != "none":
        tables["[servers.queue]"] = {"use": "redis"}
    tables["[[nodes]]"] = node("shop")
    tables["[inputs.orders]"] = {
        "http": "POST http://shop:8000/orders",
        "count": 3,
        "values.amount": [5, 70, 900],
    }
    columns = chance.choice(["*", "ref, amount, status, receipt"])
    outputs: dict[str, dict] = {
        "orders": {"sqlite": "app.db", "on": "shop", "sql": f"select {columns} from orders"},
        "charges": {"calls": "POST /charges", "on": "bank"},
    }
    for keys in outputs.values():
        if chance.random() < 0.5:
            keys["key"] = ["ref"]
    if design.notice != "none":
        outputs["notices"] = NOTICE_OUTPUTS[design.notice]
    # The shop promises one charge for each order. If a mere repetition of a request can break that
    # promise, its scenario must say so; otherwise it may.
    if design.skips == "none" or chance.random() < 0.25:
        outputs = {name: keys | {"end_to_end": True} for name, keys in outputs.items()}
    return toml(tables | output_tables(outputs))


def write(design: Design, chance: random.Random, folder: Path) -> Path:
    """Writes all files into a folder, and returns the path of the scenario."""
    copy_runtime(folder, "wire.py", "sqlite_database.py")
    (folder / "shop.py").write_text(shop(design, chance))
    (folder / "shop.toml").write_text(scenario(design, chance))
    return folder / "shop.toml"
