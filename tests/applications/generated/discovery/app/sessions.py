"""Sessions, which have only generated values.

A resent request opens a second session. Nobody has the cookie of the first, so it does no harm.
"""

from database import connection
from redis_client import redis
from settings import DESIGN, NAMES, now, random_id
from web import Reply, Request

LIFETIME_SECONDS = 14 * 86400


def open_session() -> Reply:
    token, secret = random_id(), random_id()
    if DESIGN.sessions == "redis":
        redis("SET", f"{NAMES['session']}:{token}", secret, "EX", LIFETIME_SECONDS)
    else:
        with connection() as db:
            db.insert("sessions", {"token": token, "secret": secret, "created_at": now()})
    return Reply(201, {"csrf": secret}, cookie=f"sid={token}")


def has_session(request: Request) -> bool:
    token = request.headers.get("cookie", "").removeprefix("sid=")
    if DESIGN.sessions == "redis":
        return redis("GET", f"{NAMES['session']}:{token}") is not None
    with connection() as db:
        return db.run("select 1 from {sessions} where {token} = ?", token) is not None
