"""A set on port 7000. It logs each value to $LOG, and sends it to $PEERS in the way of $COPY."""

import json
import os
import queue
import socket
import socketserver
import tempfile
import threading
import time

env = os.environ.get
values = set(range(1, int(env("SNAPSHOT", 0)) + 1))  # what an earlier run has left in a fixed path
outboxes = {peer: queue.Queue() for peer in env("PEERS", "").split() if peer != env("NAME")}
path = os.path.expandvars(env("LOG", "log")).replace("TEMPORARY", tempfile.gettempdir())
log = os.fdopen(os.open(path or os.devnull, os.O_RDWR | os.O_CREAT | os.O_APPEND), "a+", 1)


def add(value, forward):
    if str(value) not in env(f"IGNORED_BY_{env('NAME')}", "").split():
        values.add(value)
    for outbox in outboxes.values() if forward else []:
        outbox.put(json.dumps(["copy", value]).encode() + b"\n")


def sync():
    try:
        os.fsync(log.fileno())
    except OSError:
        threading.Timer(float(env("EXIT_AFTER_ERROR", 9999)), os._exit, [1]).start()
        raise


def send(peer, outbox):
    """once: one attempt. retry: until the peer answers. stream: one connection, and TCP retries."""
    stream = None
    while message := outbox.get():
        if env("COPY") == "stream":
            stream = stream or socket.create_connection((peer, 7000))
            stream.sendall(message)
            continue
        while True:
            try:
                with socket.create_connection((peer, 7000), 0.2) as connection:
                    connection.sendall(message)
                    connection.recv(99)
                break
            except OSError:
                if env("COPY") == "once":
                    break
                time.sleep(0.1)


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile if env("ONLY", env("NAME")) == env("NAME") else []:
            f, value = json.loads(line)
            if f == "final" and env("NO_FINAL") and os.path.exists(env("NO_FINAL")):
                return
            if f in ("add", "copy"):
                log.write(f"{value}\n")
                if env("FSYNC"):
                    sync()
                add(value, forward=f == "add")
            result = sorted(values) if f == "final" else None
            if result and env("CONSUME"):
                values.difference_update(result)
            self.wfile.write(json.dumps(result).encode() + b"\n")


def discard():
    """Keeps one side of the values of the partition."""
    values.difference_update(range(100, 200, 2))


log.seek(0)
for line in log:
    add(int(line), forward=env("COPY") == "retry")
for item in outboxes.items():
    threading.Thread(target=send, args=item, daemon=True).start()
socketserver.ThreadingTCPServer.allow_reuse_address = True
server = socketserver.ThreadingTCPServer(("", 7000), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
threading.Timer(float(env("DISCARD_AT", 9999)), discard).start()
threading.Timer(float(env("EXIT_AFTER", 9999)), os._exit, [1]).start()
time.sleep(float(env("SERVES_FOR", 9999)))
server.shutdown()
server.socket.close()
time.sleep(9999)
