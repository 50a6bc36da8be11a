"""A worker that mails a receipt for each job in Redis. $DESIGN says how it meets long faults."""

import os
import socket
import threading
import time

DESIGN = os.environ["DESIGN"]


def exchange(peer, request):
    peer.sendall(request.encode())
    reply = peer.recv(65536).decode()
    if not reply or reply.startswith("-"):
        raise ConnectionError(reply)
    return reply


def redis(*words):
    parts = "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)
    with socket.create_connection(("queue", 6379)) as peer:
        return exchange(peer, f"*{len(words)}\r\n{parts}").splitlines()[-1]


def is_mailed(job):
    body = f'{{"job": "{job}"}}'
    with socket.create_connection(("mail", 80)) as peer:
        request = f"POST /mails HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}"
        return exchange(peer, request).split()[1] == "200"


def mail(job):
    if DESIGN == "stays-open" and redis("LLEN", "dead") != ":0":
        redis("RPUSH", "dead", job)
        return
    while True:
        for _ in range(3):
            if DESIGN == "bills-attempts":
                redis("HINCRBY", "billed", job, 10)
            if is_mailed(job):
                return
            time.sleep(1)
        if DESIGN == "drops":
            return
        if DESIGN in ("dead-letters", "stays-open", "bills-attempts", "keeps-active"):
            redis("RPUSH", "dead", job)
            if DESIGN == "keeps-active":
                redis("RPUSH", "active", job)
            return
        if DESIGN == "three-tickets":
            if job == "jobs-1":
                redis("RPUSH", "dead", *(os.urandom(8).hex() for _ in range(3)))
            return
        if DESIGN == "dead-tickets":
            redis("RPUSH", "dead", os.urandom(8).hex())
            return
        if DESIGN == "dead-first":
            redis("RPUSH", "dead", f"jobs-1 failed at {time.time()}")
            return
        if DESIGN == "one-ticket":
            redis("SET", "dead", os.urandom(8).hex())
            return
        time.sleep(3600 if DESIGN == "hourly" else 20)


try:
    recovery = ("LMOVE", "active", "jobs", "RIGHT", "LEFT")
    if DESIGN == "leases":
        threading.Timer(3600, redis, recovery).start()
    elif DESIGN == "purges":
        threading.Timer(3600, redis, ("DEL", "active")).start()
    else:
        redis(*recovery)
except OSError:
    if DESIGN != "skips-recovery":
        raise
script = redis("SCRIPT", "LOAD", "return redis.call('LREM', 'active', 1, ARGV[1])")
while True:
    try:
        job = redis("BLMOVE", "jobs", "active", "LEFT", "RIGHT", 0)
        mail(job)
        redis("EVALSHA", script, 0, job)
    except OSError:
        if DESIGN != "keeps-script":
            raise
        time.sleep(1)
