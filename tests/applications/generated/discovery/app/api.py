"""The routes of the shop."""

import cache
import database
import files
import orders
import sessions
from settings import DESIGN
from web import Reply, Request, serve


def route(request: Request) -> Reply:
    if request.path == ["sessions"]:
        return sessions.open_session()
    if DESIGN.sessions and not sessions.has_session(request):
        return Reply(401, {"error": "no session"})
    match request.method, *request.path:
        case "GET", "products", product:
            return cache.read_stock(product)
        case "POST", "orders":
            return orders.place(request)
        case "POST", "orders", order_id, "payment":
            return orders.pay(request, order_id)
    return Reply(404, {"error": "no such route"})


if __name__ == "__main__":
    database.prepare()
    files.prepare()
    serve(route)
