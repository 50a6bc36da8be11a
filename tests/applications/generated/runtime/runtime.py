"""What the generated programs share. It imports little, because each run starts Python anew."""

import json
import socket
import sqlite3


def open_database(schema):
    """Each statement outside a transaction commits, with one sync."""
    db = sqlite3.connect("app.db", isolation_level=None)
    db.executescript(f"pragma journal_mode = wal; pragma synchronous = full; {schema}")
    return db


def post(host, path, body, key=None):
    text = json.dumps(body)
    head = f"POST {path} HTTP/1.0\r\nContent-Length: {len(text)}\r\n"
    if key:
        head += f"Idempotency-Key: {key}\r\n"
    with socket.create_connection((host, 80)) as peer:
        peer.sendall(f"{head}\r\n{text}".encode())
        return json.loads(peer.makefile().read().partition("\n\n")[2])


class Queue:
    """A client of Redis, which connects when it is first used."""

    connection = None

    def call(self, *words):
        if not self.connection:
            self.connection = socket.create_connection(("queue", 6379)).makefile("rw", newline="")
        parts = [f"${len(str(word))}\r\n{word}\r\n" for word in words]
        self.connection.write(f"*{len(words)}\r\n{''.join(parts)}")
        self.connection.flush()
        return self.read_reply()

    def read_reply(self):
        line = self.connection.readline().rstrip()
        kind, number = line[0], int(line[1:])
        if number < 0:
            return None
        if kind == "*":
            return [self.read_reply() for _ in range(number)]
        return self.connection.readline().rstrip() if kind == "$" else number

    def push(self, name, value):
        self.call("RPUSH", name, json.dumps(value))


def serve(handle, between):
    """Calls `handle(body, answer)` for each request, and `between()` first and after each."""
    server = socket.create_server(("", 8000))
    while True:
        between()
        with server.accept()[0] as peer:

            def answer(status, peer=peer):
                peer.sendall(b"HTTP/1.0 %d -\r\nContent-Length: 0\r\n\r\n" % status)

            if request := peer.recv(65536):
                handle(json.loads(request.partition(b"\r\n\r\n")[2]), answer)
