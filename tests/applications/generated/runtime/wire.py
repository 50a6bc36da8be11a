"""Just enough HTTP and Redis. No call is retried, and only `Redis` keeps its connection."""

import json
import socket


def request_bytes(path: str, body: dict, key: str | None) -> bytes:
    text = json.dumps(body)
    head = f"POST {path} HTTP/1.0\r\nContent-Length: {len(text)}\r\n"
    if key:
        head += f"Idempotency-Key: {key}\r\n"
    return f"{head}\r\n{text}".encode()


def parse_reply(reply: bytes) -> tuple[int, dict]:
    """The status, and the body if the call has succeeded."""
    if not reply:
        raise ConnectionResetError
    status = int(reply.split()[1])
    return status, body_of(reply) if status < 300 else {}


def body_of(message: bytes) -> dict:
    return json.loads(message.partition(b"\r\n\r\n")[2])


def answer_bytes(status: int) -> bytes:
    return b"HTTP/1.0 %d -\r\nContent-Length: 0\r\n\r\n" % status


def call(host: str, path: str, body: dict, key: str | None = None) -> tuple[int, dict]:
    with socket.create_connection((host, 80)) as peer:
        peer.sendall(request_bytes(path, body, key))
        return parse_reply(peer.makefile("rb").read())


def redis(*words: object) -> str | None:
    """The last line of the reply, which is the element after a pop, or `None` for a null reply."""
    parts = [f"${len(str(word))}\r\n{word}\r\n" for word in words]
    with socket.create_connection(("queue", 6379)) as peer:
        peer.sendall(f"*{len(words)}\r\n{''.join(parts)}".encode())
        reply = peer.recv(65536).decode()
    if not reply:
        raise ConnectionResetError
    return None if reply[1:3] == "-1" else reply.splitlines()[-1]


class Redis:
    """One connection to Redis, for commands whose replies are a number or one line of text."""

    def __init__(self) -> None:
        self.peer = socket.create_connection(("queue", 6379))

    def __call__(self, *words: object) -> str | int | None:
        parts = [f"${len(str(word))}\r\n{word}\r\n" for word in words]
        self.peer.sendall(f"*{len(words)}\r\n{''.join(parts)}".encode())
        reply = self.peer.recv(65536).decode()
        if reply[:1] in ("", "-"):
            raise ConnectionResetError(reply)
        if reply[0] == ":":
            return int(reply[1:])
        return None if reply[1:3] == "-1" else reply.splitlines()[-1]
