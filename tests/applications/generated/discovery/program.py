"""Writes a shop into a folder: the code of `app/`, its settings, its schema and its scenario."""

import dataclasses
import json
import shutil
from pathlib import Path
from typing import Any

from discovery import scenario_file, schema
from discovery.design import Design
from discovery.names import Names
from discovery.scenario_file import Scenario


def write(design: Design, names: Names, folder: Path, seeded_rows: int = 0) -> Path:
    """Replaces the folder, and returns the path of the scenario."""
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(Path(__file__).with_name("app"), folder)
    settings = {"design": dataclasses.asdict(design), "names": names}
    (folder / "settings.json").write_text(json.dumps(settings, indent=2))
    (folder / "schema.sql").write_text(schema.script(design, names, seeded_rows))
    scenario_file.write(scenario(design, seeded_rows > 0), folder / "shop.toml")
    return folder / "shop.toml"


def scenario(design: Design, is_seeded: bool) -> Scenario:
    servers = {}
    if design.database == "postgres":
        servers["db"] = {"use": "postgres"}
    if design.cache or design.sessions == "redis":
        servers["store"] = {"use": "redis"}

    # Python starts faster without `site`, which only psycopg2 needs.
    python = "exec /usr/bin/python3 " + ("-B" if design.database == "postgres" else "-BS")
    api: dict[str, Any] = {"role": "api", "start": f'{python} "$HERE/api.py"'}
    nodes = [api]
    if is_seeded:
        # aftermath runs a task once, and gives each run a copy of what it has left.
        nodes.append({"role": "seed", "once": True, "start": f'{python} "$HERE/seed.py"'})
        api["after"] = ["seed"]
    elif design.database == "postgres":
        servers["db"]["schema_file"] = "schema.sql"

    return {
        "about": str(design),
        "drain_within": "3s",
        "servers": servers,
        "nodes": nodes,
        "inputs": {"orders": orders_input(design)},
    }


def orders_input(design: Design) -> dict[str, Any]:
    keys: dict[str, Any] = {
        "count": len(schema.CUSTOMERS),
        "values": {
            "customer": schema.CUSTOMERS,
            "product": ["tea", "tea", "jam"] if design.shares_product else schema.PRODUCTS,
            "region": schema.REGIONS,
            "quantity": [7, 11, 23],
        },
    }
    flow = []
    open_session = "POST http://api:8000/sessions"
    if design.sessions and design.session_start == "login":
        keys["login"] = [open_session]
    elif design.sessions:
        flow.append(open_session)

    read_stock = "GET http://api:8000/products/{product}"
    if design.cache and design.reads_first:
        flow.append(read_stock)
    flow.append("POST http://api:8000/orders")
    if design.has_payment:
        flow.append("POST http://api:8000/orders/{reply.id}/payment")
    if design.cache:
        flow.append(read_stock)
    return keys | ({"flow": flow} if len(flow) > 1 else {"http": flow[0]})
