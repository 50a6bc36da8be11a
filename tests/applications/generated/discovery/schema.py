"""The SQL that creates and seeds a shop's tables. It is valid in SQLite and in PostgreSQL."""

from dataclasses import dataclass

from discovery.design import Design
from discovery.names import Names

# The rows that the inputs use. Each customer orders once, so no later order hides a lost update.
CUSTOMERS = ["ann", "bob", "eve"]
PRODUCTS = ["tea", "jam", "oil"]
REGIONS = ["north", "south"]


@dataclass(frozen=True)
class Table:
    name: str
    # The type of each column, and its value in the seeded row number `n`.
    columns: dict[str, tuple[str, str]]
    # The rows that the inputs update or delete, as SQL values.
    needed_rows: tuple[str, ...] = ()


def keyed_table(name: str, keys: list[str], column: str, kind: str, value: str) -> Table:
    """A table with one value for each key."""
    columns = {"name": ("text primary key", "'old-' || n"), column: (kind, value)}
    return Table(name, columns, tuple(f"('{key}', {value})" for key in keys))


def tables(design: Design) -> list[Table]:
    serial = ("integer primary key" if design.database == "sqlite" else "serial primary key", "n")
    old_id = "substr('00000000000000000000000000000000' || n, length('' || n) + 1)"
    order_id = ("text primary key", old_id) if design.ids == "random" else serial
    link = ("text", old_id) if design.ids == "random" else ("integer", "n")
    time = ("text", "'2020-02-03T04:05:06Z'") if design.times == "iso" else ("bigint", "1580702706")
    ref = ("text unique", "'old-' || n")
    request_id = {"request_id": ("text", old_id)} if design.has_request_ids else {}

    order = {"id": order_id, "ref": ref, "name": ("text", "'joe'"), "status": ("text", "'paid'")}
    order |= {"created_at": time, **request_id}
    if design.upload:
        order["path"] = ("text", "null")
    line = {"ref": ref, "order_id": link, "product": ("text", "'tea'")}
    line["quantity"] = ("integer", "1")
    by_effect = {
        "line": Table("lines", line),
        "stock": keyed_table("products", PRODUCTS, "stock", "integer", "100"),
        "counter": keyed_table("regions", REGIONS, "total", "integer", "0"),
        "status": keyed_table("quotes", CUSTOMERS, "status", "text", "'open'"),
        "token": keyed_table("tokens", CUSTOMERS, "token", "text", f"'{'5eed' * 8}'"),
        "time": keyed_table("visits", CUSTOMERS, "seen_at", *time),
        "deletion": keyed_table("coupons", CUSTOMERS, "total", "integer", "5"),
    }

    # No input touches the articles.
    found = [Table("orders", order), keyed_table("articles", [], "status", "text", "'draft'")]
    found += [by_effect[effect] for effect in design.effects]
    if design.audit:
        entry = {"id": serial, "action": ("text", "'order'"), "ref": ("text", "'old-' || n")}
        found.append(Table("audit_log", entry | {"created_at": time, **request_id}))
    if design.sessions == "table":
        session = {"token": ("text primary key", old_id), "secret": ("text", old_id)}
        found.append(Table("sessions", session | {"created_at": time}))
    return found


def script(design: Design, names: Names, seeded_rows: int) -> str:
    """Creates all tables, each with `seeded_rows` further rows that no input touches."""
    statements = []
    for table in tables(design):
        name = f'"{names[table.name]}"'
        columns = [f'"{names[column]}" {kind}' for column, (kind, _) in table.columns.items()]
        statements.append(f"create table {name} ({', '.join(columns)})")
        if seeded_rows:
            values = ", ".join(value for _, value in table.columns.values())
            statements.append(
                "with recursive numbers (n) as "
                f"(select 1 union all select n + 1 from numbers where n < {seeded_rows}) "
                f"insert into {name} select {values} from numbers"
            )
            if any(kind.startswith("serial") for kind, _ in table.columns.values()):
                sequence = f"pg_get_serial_sequence('{name}', '{names['id']}')"
                statements.append(f"select setval({sequence}, {seeded_rows})")
        if table.needed_rows:
            statements.append(f"insert into {name} values {', '.join(table.needed_rows)}")
    return "".join(f"{statement};\n" for statement in statements)
