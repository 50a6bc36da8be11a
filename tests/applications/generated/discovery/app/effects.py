"""What an order changes in other tables. No effect reads before it writes, so none can race."""

from database import Connection
from settings import now, random_id
from web import Request


def apply(effect: str, db: Connection, request: Request, order_id: str | int | None) -> None:
    order = request.body
    customer, product, quantity = order["customer"], order["product"], order["quantity"]
    match effect:
        case "line":
            line = {"ref": order["id"], "product": product, "quantity": quantity}
            db.insert("lines", line | {"order_id": order_id}, "on conflict do nothing")
        case "link":
            db.run("update {lines} set {order_id} = ? where {ref} = ?", order_id, order["id"])
        case "stock":
            statement = "update {products} set {stock} = {stock} - ? where {name} = ?"
            db.run(statement, quantity, product)
        case "counter":
            db.run("update {regions} set {total} = {total} + 1 where {name} = ?", order["region"])
        case "status":
            db.run("update {quotes} set {status} = 'accepted' where {name} = ?", customer)
        case "token":
            db.run("update {tokens} set {token} = ? where {name} = ?", random_id(), customer)
        case "time":
            db.run("update {visits} set {seen_at} = ? where {name} = ?", now(), customer)
        case "deletion":
            db.run("delete from {coupons} where {name} = ?", customer)
        case "audit":
            audit(db, request, "order")


def audit(db: Connection, request: Request, action: str) -> None:
    entry = {"action": action, "ref": request.body["id"], "created_at": now()}
    db.insert("audit_log", entry | request.id_field)
