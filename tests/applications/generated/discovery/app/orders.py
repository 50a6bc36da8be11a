"""Places and pays orders. Each use of `DESIGN.bug` is the one choice of a buggy twin.

Without a bug, a crash, a failed call or an overlap leaves each order whole:

- The order and its effects are one transaction. The id that the client gives the order is unique in
  the table, so of two copies one stores it, and the other waits and then changes nothing.
- All transactions change their tables in the same order, so they cannot deadlock.
- An upload is durable before a row names it. A fault can leave a spare file, which nothing names.
- What follows the commit is idempotent, and a resent request repeats it. The client resends until
  it gets a success, which comes last.
"""

import os

import cache
import effects
import files
from database import connection, transaction
from settings import DESIGN, now, random_id
from web import Reply, Request

EFFECTS = [*DESIGN.effects, "audit"] if DESIGN.audit == "change" else DESIGN.effects


def place(request: Request) -> Reply:
    ref, product = request.body["id"], request.body["product"]
    if DESIGN.audit == "attempt":
        with connection() as db:
            effects.audit(db, request, "attempt")

    with cache.lock(product):
        if DESIGN.cache == "before":
            cache.invalidate(product)
        is_new = stored_id(ref) is None and store(request)
        if DESIGN.cache == "after" and (is_new or DESIGN.bug != "cache"):
            cache.invalidate(product)

    order_id = stored_id(ref)
    if DESIGN.index and (is_new or DESIGN.bug != "index"):
        files.add_to_index(ref, order_id)
    return Reply(201 if is_new else DESIGN.repeat_status, {"id": order_id, "ref": ref})


def stored_id(ref: str) -> str | int | None:
    with connection() as db:
        row = db.run("select {id} from {orders} where {ref} = ?", ref)
    return row[0] if row else None


def store(request: Request) -> bool:
    """Returns false if a copy of the request has stored the order meanwhile."""
    order = request.body
    row = {"ref": order["id"], "name": order["customer"], "status": "new", "created_at": now()}
    row |= request.id_field
    if DESIGN.ids == "random":
        row["id"] = random_id()
    if DESIGN.upload:
        row["path"] = files.new_upload_path()
    saves_upload_first = DESIGN.upload and DESIGN.bug != "upload"

    if saves_upload_first:
        files.save_upload(row["path"], order)
    if DESIGN.bug == "dangling link":
        with transaction() as db:
            effects.apply("line", db, request, row["id"])

    order_id = commit(request, row)
    if order_id is None:
        if saves_upload_first:
            os.remove(row["path"])
        return False

    if DESIGN.bug == "upload":
        files.save_upload(row["path"], order)
    if DESIGN.bug in [*EFFECTS, "link"]:
        with transaction() as db:
            effects.apply(DESIGN.bug, db, request, order_id)
    return True


def commit(request: Request, row: dict[str, object]) -> str | int | None:
    """Returns the id of the order, or `None` if it was already stored."""
    with transaction() as db:
        inserted = db.insert("orders", row, "on conflict ({ref}) do nothing returning {id}")
        if not inserted:
            return None
        (order_id,) = inserted
        for effect in EFFECTS:
            if effect != DESIGN.bug:
                effects.apply(effect, db, request, None if DESIGN.bug == "link" else order_id)
    return order_id


def pay(request: Request, id_text: str) -> Reply:
    order_id = int(id_text) if DESIGN.ids == "serial" else id_text
    with transaction() as db:
        if not db.run("select 1 from {orders} where {id} = ?", order_id):
            return Reply(404, {"error": "no such order"})
        is_first = db.run(
            "update {orders} set {status} = 'paid' where {id} = ? and {status} = 'new' returning 1",
            order_id,
        )
        if is_first and DESIGN.audit == "change":
            effects.audit(db, request, "payment")
    return Reply(200, {"id": order_id, "status": "paid"})
