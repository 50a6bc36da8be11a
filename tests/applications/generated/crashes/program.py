"""Writes a design as a real shop with SQLite, Redis and two third parties, and its scenario."""

import json
import random
import textwrap
from pathlib import Path

from case import copy_runtime

from crashes.design import ITEMS, ORDERS, Design

SCHEMA = """
create table if not exists orders (
    id {id_type} primary key, ref {unique}, amount, created_at, confirmed_at, charge);
create table if not exists lines (order_id, ref, item{unique_line});
create table if not exists carts (customer primary key, items);
create table if not exists balances (customer primary key, total);
create table if not exists keys (ref primary key, is_done) without rowid;
create table if not exists outbox (order_id, ref, amount);
"""

SHOP = '''\
import time, uuid
from runtime import Queue, open_database, post, serve

db = open_database("""{schema}""")
queue = Queue()
{start}

def handle(request, answer):
    ref, customer, amount = request["id"], request["customer"], request["amount"]
    order_id = {new_id}
{request_steps}


def relay():
    for row, order_id, ref, amount in db.execute("select rowid, * from outbox").fetchall():
{relay_steps}


serve(handle, relay)
'''

WORKER = """\
import json, time
from runtime import Queue, open_database, post

db = open_database("create table if not exists shipments (order_id, ref, at{unique})")
queue = Queue()
while queue.call("LMOVE", "taken", "jobs", "RIGHT", "LEFT"):
    pass
while True:
    job = {take}
    order_id, ref = json.loads(job)
    row = [order_id, ref, time.time()]
    is_new = db.execute("insert or ignore into shipments values (?, ?, ?)", row).rowcount
    if is_new or {mails_again}:
        post("mail", "/mails", {{"order_id": order_id, "ref": ref}})
    {acknowledge}
"""


def source_of(step: str, design: Design) -> str:
    """The lines of one step."""
    skips = design.skips_existing
    key = "str(order_id)" if design.dedupe == "none" else "ref"
    reread = 'order_id = db.execute("select id from orders where ref = ?", [ref]).fetchone()[0]'
    last_rowid = 'order_id = db.execute("select last_insert_rowid()").fetchone()[0]'
    id_line = reread if skips and design.rereads_id else last_rowid * (design.ids == "rowid")
    return {
        "check order": """
            if db.execute("select 1 from orders where ref = ?", [ref]).fetchone():
                return answer(200)""",
        "check mark": """
            if db.execute("select 1 from keys where ref = ?", [ref]).fetchone():
                return answer(200)""",
        "check lock": """
            if known := db.execute("select is_done from keys where ref = ?", [ref]).fetchone():
                return answer(200 if known[0] else 409)
            db.execute("insert into keys values (?, 0)", [ref])""",
        "mark": 'db.execute("insert or replace into keys values (?, 1)", [ref])',
        "begin": 'db.execute("begin")',
        "commit": 'db.execute("commit")',
        "answer": "answer(201)",
        "order": f"""
            insert = "insert or ignore into orders values (?, ?, ?, ?, null, null)"
            is_new = db.execute(insert, [order_id, ref, amount, time.time()]).rowcount
            {id_line}""",
        "lines": f"""
            cells = [cell for item in {ITEMS} for cell in (order_id, ref, item)]
            db.execute("insert or ignore into lines values (?, ?, ?), (?, ?, ?)", cells)""",
        "cart": f"""
            listed = "select 1 from carts, json_each(items) where value ->> 'ref' = ?"
            if not ({skips} and db.execute(listed, [ref]).fetchone()):
                db.execute(
                    "insert into carts values (?, json_array(json_object('ref', ?, 'at', ?)))"
                    " on conflict do update"
                    " set items = json_insert(items, '$[#]', excluded.items -> 0)",
                    [customer, ref, time.time()])""",
        "balance": """
            if is_new:
                db.execute(
                    "insert into balances values (?, ?)"
                    " on conflict do update set total = total + excluded.total",
                    [customer, amount])""",
        "confirm": """
            update = "update orders set confirmed_at = ? where id = ?"
            db.execute(update, [time.time(), order_id])""",
        "charge": f"""
            body = {{"order_id": order_id, "ref": ref, "amount": amount}}
            charge = post("bank", "/charges", body, {key if design.has_bank_key else None})["id"]""",
        "receipt": 'db.execute("update orders set charge = ? where id = ?", [charge, order_id])',
        "ship": 'queue.push("jobs", [order_id, ref])',
        "outbox": 'db.execute("insert into outbox values (?, ?, ?)", [order_id, ref, amount])',
        "delete": 'db.execute("delete from outbox where rowid = ?", [row])',
    }[step]


def block(steps: list[str], design: Design, depth: int) -> str:
    lines = [textwrap.dedent(source_of(step, design)).strip() for step in steps]
    return textwrap.indent("\n".join(lines), "    " * depth)


def shop(design: Design) -> str:
    schema = SCHEMA.format(
        id_type="integer" if design.ids == "rowid" else "text",
        unique="unique" * design.skips_existing,
        unique_line=", unique (ref, item)" * design.skips_existing,
    )
    return SHOP.format(
        schema=schema,
        start='db.execute("delete from keys where not is_done")\n' * design.clears_locks,
        new_id="str(uuid.uuid4())" if design.ids == "uuid" else "None",
        request_steps=block(design.request_steps(), design, 1),
        relay_steps=block(design.relay_steps(), design, 2),
    )


def worker(design: Design) -> str:
    identity = "order_id" if design.dedupe == "none" else "ref"
    move = 'queue.call("BLMOVE", "jobs", "taken", "LEFT", "RIGHT", 0)'
    return WORKER.format(
        unique=f", unique ({identity})" * design.worker_skips_existing,
        take=move if design.worker_acks_last else 'queue.call("BLPOP", "jobs", 0)[1]',
        mails_again=design.worker_mails_again,
        acknowledge='queue.call("LREM", "taken", 1, job)' * design.worker_acks_last,
    )


def outputs(design: Design, chance: random.Random) -> dict[str, dict]:
    """The outputs as a user might write them. A request that may have two orders gives no key."""

    def table(name: str, key: list[str], role: str = "shop") -> dict:
        query = {"sqlite": "app.db", "on": role, "sql": f"select * from {name}"}
        return query | ({"key": key} if key and chance.random() < 0.5 else {})

    by_ref = [] if design.dedupe == "none" else ["ref"]
    by_part = {
        "lines": {"lines": table("lines", by_ref and ["ref", "item"])},
        "cart": {"carts": table("carts", ["customer"])},
        "balance": {"balances": table("balances", ["customer"])},
        "confirm": {},
        "charge": {"charges": {"calls": "POST /charges", "on": "bank"}},
        "ship": {
            "shipments": table("shipments", by_ref, "worker"),
            "mails": {"calls": "POST /mails", "on": "mail", "guarantee": "at-least-once"},
        },
    }
    chosen = {"orders": table("orders", by_ref)}
    for part in design.parts:
        chosen |= by_part[part]
    return chosen


def scenario(design: Design, is_end_to_end: bool, chance: random.Random) -> str:
    ships = "ship" in design.parts
    lines = [f"about = {json.dumps(str(design))}", 'drain_within = "3s"', "", "[servers]"]
    if "charge" in design.parts:
        reply = chance.choice(["", ', reply = { id = "ch_{call}" }'])
        lines.append(f'bank = {{ use = "http", idempotency_header = "Idempotency-Key"{reply} }}')
    if ships:
        lines += ['mail = "http"', 'queue = "redis"']
    for role in ["shop", "worker"] if ships else ["shop"]:
        start = f"""'exec /usr/bin/python3 -BS "$HERE/{role}.py"'"""
        lines += ["", "[[nodes]]", f'role = "{role}"', f"start = {start}"]
    lines += ["", "[inputs.orders]", 'http = "POST http://shop:8000/orders"']
    lines.append(f"count = {len(ORDERS)}")
    for column in ("customer", "amount"):
        lines.append(f"values.{column} = {json.dumps([order[column] for order in ORDERS])}")
    for name, keys in outputs(design, chance).items():
        lines += ["", f"[outputs.{name}]"]
        lines += [f"{key} = {json.dumps(value)}" for key, value in keys.items()]
        lines += ["end_to_end = true"] * is_end_to_end
    return "\n".join(lines) + "\n"


def write(design: Design, is_end_to_end: bool, chance: random.Random, folder: Path) -> Path:
    """Writes all files into a folder, and returns the path of the scenario."""
    copy_runtime(folder, "runtime.py")
    (folder / "shop.py").write_text(shop(design))
    if "ship" in design.parts:
        (folder / "worker.py").write_text(worker(design))
    (folder / "shop.toml").write_text(scenario(design, is_end_to_end, chance))
    return folder / "shop.toml"
