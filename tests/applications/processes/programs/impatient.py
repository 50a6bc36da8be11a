"""A worker that mails a receipt for each job in Redis, and repeats a failed call after $DESIGN seconds."""

import os
import socket
import time

PAUSE = float(os.environ["DESIGN"])


def exchange(address, request):
    """With a timeout, Python connects without blocking, and then asks the socket for its error."""
    for attempt in range(10**9):
        if attempt and PAUSE:
            time.sleep(PAUSE)
        try:
            with socket.create_connection(address, timeout=600 if attempt % 2 else None) as peer:
                peer.sendall(request.encode())
                reply = peer.recv(65536).decode()
        except OSError:
            continue
        if reply and not reply.startswith("-") and " 503 " not in reply:
            print("attempts", attempt + 1, flush=True)
            return reply
    return None


def redis(*words):
    parts = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
    return exchange(("queue", 6379), f"*{len(words)}\r\n{parts}").splitlines()[-1]


while True:
    job = redis("BLMOVE", "jobs", "active", "LEFT", "RIGHT", "0")
    body = f'{{"job": "{job}"}}'
    exchange(("mail", 80), f"POST /mails HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}")
    redis("LREM", "active", "1", job)
