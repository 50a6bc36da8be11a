"""A set on one node. DESIGN chooses how it stores values, and BUG=1 adds the defect of that design."""

import json
import os
import socket
import threading
import time
from pathlib import Path

BUG = os.environ["BUG"] == "1"


def log(text):
    os.write(2, text.encode())


def sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def read_values():
    file = Path("values")
    lines = file.read_text().split("\n")[:-1] if file.exists() else []
    return [int(line) for line in lines]


def write_values(values):
    """Replaces the file. With the defect it empties the only copy before it writes the new one."""
    path = "values" if BUG else "new"
    Path(path).write_text("".join(f"{value}\n" for value in values))
    sync(path)
    if not BUG:
        os.rename("new", "values")
    sync(".")


class Store:
    def __init__(self):
        self.lock = threading.Lock()
        self.values = read_values()

    def read(self):
        with self.lock:
            return list(self.values)


class Rewrite(Store):
    """Writes the whole file for each value."""

    def add(self, value):
        with self.lock:
            self.values.append(value)
            write_values(self.values)


class Recovery(Store):
    """Appends each value, and writes the whole file only when it starts."""

    def __init__(self):
        super().__init__()
        write_values(self.values)
        self.file = os.open("values", os.O_WRONLY | os.O_APPEND)

    def add(self, value):
        with self.lock:
            os.write(self.file, f"{value}\n".encode())
            os.fsync(self.file)
            self.values.append(value)


class TornTail(Store):
    """Appends each value as a long line. With the defect it keeps the piece of a torn line, so the
    next value is joined to that piece, and is unreadable."""

    def __init__(self):
        self.lock = threading.Lock()
        self.file = os.open("journal", os.O_RDWR | os.O_APPEND | os.O_CREAT)
        if not BUG:
            os.ftruncate(self.file, Path("journal").read_bytes().rfind(b"\n") + 1)
        sync(".")

    def add(self, value):
        with self.lock:
            os.write(self.file, f"{value:<99}\n".encode())
            os.fsync(self.file)

    def read(self):
        lines = Path("journal").read_text().split("\n")[:-1]
        return [int(line) for line in lines if len(line) == 99]


class TwoRequests(Store):
    """Replaces a list in memory. With the defect it does so without its lock."""

    def add(self, value):
        if BUG:
            self.replace(value)
        else:
            with self.lock:
                self.replace(value)

    def replace(self, value):
        copy = [*self.values, value]
        log(".")
        self.values = copy


class TimerRace(Store):
    """Has a buffer in memory, which a timer empties. With the defect the timer takes no lock."""

    def __init__(self):
        super().__init__()
        self.buffer = []
        threading.Thread(target=self.flush_forever, daemon=True).start()

    def add(self, value):
        with self.lock:
            self.buffer.append(value)

    def read(self):
        with self.lock:
            return self.values + self.buffer

    def flush_forever(self):
        while True:
            time.sleep(0.1)
            if BUG:
                self.flush()
            else:
                with self.lock:
                    self.flush()

    def flush(self):
        self.values.extend(self.buffer)
        log(".")
        self.buffer.clear()


def session(store, peer):
    try:
        while request := peer.recv(4096):
            function, value = json.loads(request)
            result = store.add(value) if function == "add" else store.read()
            peer.sendall(json.dumps(result).encode() + b"\n")
    except OSError:
        peer.close()


def main():
    designs = {design.__name__: design for design in Store.__subclasses__()}
    store = designs[os.environ["DESIGN"]]()
    server = socket.create_server(("", 7000))
    Path("/run/up").touch()
    while True:
        peer, _ = server.accept()
        threading.Thread(target=session, args=[store, peer], daemon=True).start()


main()
