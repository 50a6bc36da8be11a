"""The choices that make up a shop that charges at a bank, and then tells another server."""

from dataclasses import dataclass
from typing import Any

# What a shop does about a call that has failed:
# retry:   call again after 200 ms.
# pass on: leave the order pending. A request is answered with 502, and a worker tries again later.
# exit:    end the process, which is then restarted.
# ignore:  go on as if the call had succeeded.
# give up: mark the order as failed, for good.
POLICIES = ["retry", "pass on", "exit", "ignore", "give up"]

CHOICES: dict[str, list[Any]] = {
    # Who makes the calls: the handler of the request, or a thread that looks for pending orders.
    "caller": ["handler", "handler", "worker"],
    # The idempotency key: none, the id of the order, a UUID that is stored with the order, or one
    # that is made for each handling of the order or for each call.
    "key": ["none", "id", "stored", "per handling", "per call"],
    # Whether each call has the time in its body, so that a retry is another request.
    "stamps_calls": [False, False, True],
    "is_lenient": [False, False, True],
    "on_5xx": POLICIES,
    "on_reset": POLICIES,
    # The bank answers 422 if it has seen the key with another request.
    "on_422": ["ignore", "give up", "pass on"],
    # Whether the order gets the number of its charge.
    "stores_receipt": [True, False],
    # Which orders a repeated request leaves alone: the paid ones, all known ones, or none.
    "skips": ["paid", "known", "none"],
    # Whether an order is deleted, with its stored key, when an error is passed on to the client.
    "undoes_order": [False, True],
    # A mail and an event may be repeated. A counter in Redis must be exact.
    "notice": ["none", "mail", "event", "counter"],
    "on_notice_error": ["retry", "pass on", "exit", "ignore"],
    # Whether the order is marked as paid before the notice, or after it.
    "marks_first": [False, True],
}


@dataclass(frozen=True)
class Design:
    caller: str
    key: str
    stamps_calls: bool
    is_lenient: bool
    on_5xx: str
    on_reset: str
    on_422: str
    stores_receipt: bool
    skips: str
    undoes_order: bool
    notice: str
    on_notice_error: str
    marks_first: bool

    @property
    def is_coherent(self) -> bool:
        """Whether a person could have meant it. A worker has no client to pass an error on to."""
        return not (self.caller == "worker" and self.undoes_order)

    @property
    def skipped_statuses(self) -> list[str]:
        return {"paid": ["paid"], "known": ["pending", "paid", "failed"], "none": []}[self.skips]

    def settle_steps(self) -> list[str]:
        """What the shop does for an order that it has stored."""
        notice = ["notice"] * (self.notice != "none")
        return ["charge", "mark", *notice] if self.marks_first else ["charge", *notice, "mark"]
