"""The names of a shop's tables, columns, keys and files. No verdict may depend on them."""

import random
import string

# The name that the shop uses for each of its places and columns, by its plain name.
Names = dict[str, str]

TABLES = """
    orders lines products regions quotes tokens visits coupons audit_log sessions articles
"""
KEYS_AND_FILES = "session cache uploads index"
ID_COLUMNS = "id order_id request_id"
OTHER_COLUMNS = """
    ref name product quantity status stock total token secret created_at seen_at path action
"""

# The words from which commit 2cdc2817 guesses that a place or a column holds no data.
BOOKKEEPING = """
    audit bull celery checkpoint cursor dedup err heartbeat idempotency inbox job lease lock log
    metric migration offset outbox pid position processed progress pycache queue recovery rq
    seen sidekiq snap snapshot stat watermark
"""
ATTEMPT_WORDS = """
    attempt batch claim correlation lease lock request run session span trace traceparent worker
"""
QUEUE_NAMES = """
    deliver event execution inbox job message outbox queue retries retry task work
"""
QUEUE_COLUMNS = """
    attempt claim heartbeat lease locked lockuntil nextattempt nextretry nextrun nexttry retries
    retry runat scheduled visible
"""


def plain() -> Names:
    names = f"{TABLES} {KEYS_AND_FILES} {ID_COLUMNS} {OTHER_COLUMNS}".split()
    return {name: name for name in names}


def suggestive(chance: random.Random) -> Names:
    """Names that suggest bookkeeping, such as a table `leases` with a column `claim_id`."""
    names = {}
    places = f"{TABLES} {KEYS_AND_FILES}".split()
    for place, word in zip(places, sample(chance, f"{BOOKKEEPING} {QUEUE_NAMES}", len(places))):
        can_be_plural = not word.endswith(("s", "x", "y", "ed"))
        names[place] = word + "s" if can_be_plural and chance.random() < 0.5 else word
    ids = ID_COLUMNS.split()
    for column, word in zip(ids, sample(chance, ATTEMPT_WORDS, len(ids))):
        names[column] = f"{word}_id"
    others = OTHER_COLUMNS.split()
    names.update(zip(others, sample(chance, f"{ATTEMPT_WORDS} {QUEUE_COLUMNS}", len(others))))
    return names


def meaningless(chance: random.Random) -> Names:
    return {name: "".join(chance.choices(string.ascii_lowercase, k=8)) for name in plain()}


def sample(chance: random.Random, words: str, count: int) -> list[str]:
    """Draws different words, although a word may be in two lists."""
    return chance.sample(sorted(set(words.split())), count)
