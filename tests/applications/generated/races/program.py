"""Writes a design as a real API with SQLite or PostgreSQL, and its scenario."""

import random
import re
import textwrap
from pathlib import Path

from case import copy_runtime, node, output_tables, toml

from races.design import FIRST_VALUE, TRY_LOCKS, Design

SCHEMA = """
create table if not exists things (name text primary key, value integer, writer text);
create table if not exists entries (
    id {serial} primary key, ref text, name text, amount integer, number integer, at text{unique});
create table if not exists processed (ref text primary key);
create table if not exists locks (name text primary key);
insert into things values {things} on conflict do nothing;
"""

API = '''\
import time
from collections import defaultdict
from {database}_database import Database
from {runtime} import Lock, file_lock, lock_row, post, serve, transaction, try_lock

SCHEMA = """{schema}"""
RECORD = "insert into entries (ref, name, amount, at, number) "
mutexes = defaultdict(Lock)


async def handle(db, request):
    ref, name, amount = request["id"], request["name"], request["amount"]
    entry = [ref, name, amount, time.strftime("%Y-%m-%dT%H:%M:%SZ")]
{steps}
    return 201


serve(handle, lambda: Database(SCHEMA), "{server}")
'''


def lock_source(design: Design) -> str:
    """The head of the block that ends at the step "unlock"."""
    begin = '"begin immediate"'
    if design.database == "postgres":
        begin = '''"begin", f"select 1 from things where name = '{name}' for update"'''
    manager = {
        "mutex": 'mutexes["all"]',
        "late mutex": 'mutexes["all"]',
        "mutex per request": "mutexes[ref]",
        "try-lock": "try_lock(name) as is_mine",
        "lock row": "lock_row(db, name) as is_mine",
        "file lock": "file_lock()",
        "immediate": f"transaction(db, {begin})",
        "deferred": 'transaction(db, "begin")',
    }[design.guard]
    give_up = f"\n    if not is_mine:\n        return {design.conflict}"
    return f"async with {manager}:" + give_up * (design.guard in TRY_LOCKS)


def refuse_if(condition: str, design: Design) -> str:
    record = '    await db.change(RECORD + "values (?, ?, ?, ?, null)", entry)\n'
    return f"if {condition}:\n{record * (design.refusal == 200)}    return {design.refusal}"


def read_source(design: Design) -> str:
    query = "select value from things where name = ?"
    if design.is_numbered:
        query = "select coalesce(max(number), 0) from entries where name = ?"
    source = f'seen = await db.value("{query}", [name])\n'
    condition = {"seat": "seen > 0", "stock": "seen < amount"}.get(design.task)
    return source + (refuse_if(condition, design) if condition else "")


def update_source(design: Design) -> str:
    is_atomic = design.guard == "atomic"
    change, cells = {
        "profile": ("value = ?", "amount"),
        "stock": ("value = value - ?", "amount"),
        "wallet": ("value = value + ?", "amount") if is_atomic else ("value = ?", "seen + amount"),
    }[design.task]
    signs = is_atomic if design.task == "profile" else design.signs
    if signs:
        change += ", writer = ?"
        cells += ", ref"
    update = f"update things set {change} where name = ?"
    if design.guard == "version":
        call = f'await db.change("{update} and value = ?", [{cells}, name, seen])'
        return f"if not {call}:\n    return {design.conflict}"
    if design.task == "stock" and is_atomic:
        call = f'await db.change("{update} and value >= ?", [{cells}, name, amount])'
        return refuse_if(f"not {call}", design)
    return f'await db.change("{update}", [{cells}, name])'


def record_source(design: Design) -> str:
    if design.guard == "atomic" and design.task == "seat":
        rows = "select ?, ?, ?, ?, 1 where not exists (select 1 from entries where name = ?)"
        return refuse_if(f'not await db.change(RECORD + "{rows}", [*entry, name])', design)
    if design.guard == "atomic" and design.task == "invoice":
        rows = "select ?, ?, ?, ?, coalesce(max(number), 0) + 1 from entries where name = ?"
        return f'await db.change(RECORD + "{rows}", [*entry, name])'
    cells = "[*entry, seen + 1]" if design.is_numbered else "[*entry, 1]"
    if design.guard == "unique":
        call = f'await db.change(RECORD + "values (?, ?, ?, ?, ?) on conflict do nothing", {cells})'
        return f"if not {call}:\n    return {design.conflict}"
    return f'await db.change(RECORD + "values (?, ?, ?, ?, ?)", {cells})'


def source_of(step: str, design: Design) -> str:
    """The lines of one step."""
    builders = {
        "lock": lock_source,
        "read": read_source,
        "update": update_source,
        "record": record_source,
    }
    if step in builders:
        return builders[step](design)
    key = "None" if design.bank == "no key" else "ref"
    return {
        "check": """
            if await db.value("select count(*) from entries where ref = ?", [ref]):
                return 200""",
        "claim": """
            if not await db.change("insert into processed values (?) on conflict do nothing", [ref]):
                return 200""",
        "sign": 'await db.change("update things set writer = ? where name = ?", [ref, name])',
        "quote": 'await post("prices", "/quotes", {"name": name}, None)',
        "charge": f'await post("bank", "/charges", {{"ref": ref, "amount": amount}}, {key})',
    }[step]


def schema(design: Design) -> str:
    names = sorted({given.name for given in design.inputs})
    return SCHEMA.format(
        serial="integer" if design.database == "sqlite" else "serial",
        unique=", unique (name, number)" * (design.guard == "unique"),
        things=", ".join(f"('{name}', {FIRST_VALUE}, 'nobody')" for name in names),
    )


def runtime_of(design: Design) -> str:
    return "async_server" if design.server.startswith("asyncio") else "blocking_server"


def api(design: Design) -> str:
    blocks = []
    depth = 1
    for step in design.request_steps():
        if step == "unlock":
            depth -= 1
            continue
        lines = textwrap.dedent(source_of(step, design)).strip()
        blocks.append(textwrap.indent(lines, "    " * depth))
        if step == "lock":
            depth += 1
    source = API.format(
        database=design.database,
        runtime=runtime_of(design),
        # PostgreSQL gets its schema from the scenario.
        schema=schema(design) * (design.database == "sqlite"),
        steps="\n".join(blocks),
        server=design.server,
    )
    if runtime_of(design) == "blocking_server":
        return re.sub(r"\b(async|await) ", "", source)
    return source


def scenario(design: Design, chance: random.Random) -> str:
    """The outputs are written as a user might: with or without keys and generated columns."""
    tables: dict[str, dict] = {"": {"about": str(design), "drain_within": "3s"}}
    place = {"sqlite": "app.db", "on": "api"}
    if design.database == "postgres":
        tables["[servers.db]"] = {"use": "postgres", "schema": schema(design)}
        place = {}
    if design.call == "quote between":
        tables["[servers.prices]"] = {"use": "http"}
    if design.charges:
        tables["[servers.bank]"] = {"use": "http", "idempotency_header": "Idempotency-Key"}
        if design.bank.startswith("slow"):
            tables["[servers.bank]"]["delay"] = "200ms"
        if design.bank == "slow and lenient":
            tables["[servers.bank]"]["lenient"] = True
    tables["[[nodes]]"] = node("api")
    tables["[inputs.orders]"] = {
        "http": "POST http://api:8000/orders",
        "count": len(design.inputs),
        # Without a fault, each request ends before the next one starts.
        "every": "500ms",
        "values.name": [given.name for given in design.inputs],
        "values.amount": [given.amount for given in design.inputs],
    }
    columns = chance.choice(["*", "ref, name, amount, number"])
    outputs: dict[str, dict] = {"entries": {**place, "sql": f"select {columns} from entries"}}
    if design.dedupe != "none" and chance.random() < 0.5:
        outputs["entries"]["key"] = ["ref"]
    if not design.is_numbered:
        outputs["things"] = place | {"sql": "select * from things"}
        if chance.random() < 0.5:
            outputs["things"]["key"] = ["name"]
    if design.charges:
        outputs["charges"] = {"calls": "POST /charges", "on": "bank"}
    return toml(tables | output_tables(outputs))


def write(design: Design, chance: random.Random, folder: Path) -> Path:
    """Writes all files into a folder, and returns the path of the scenario."""
    copy_runtime(folder, "wire.py", f"{design.database}_database.py", f"{runtime_of(design)}.py")
    (folder / "api.py").write_text(api(design))
    (folder / "api.toml").write_text(scenario(design, chance))
    return folder / "api.toml"
