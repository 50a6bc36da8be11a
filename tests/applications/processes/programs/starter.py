"""A service whose start leaves state in many places. Each row that it writes shows all of that state."""

import contextlib
import ctypes
import fcntl
import functools
import mmap
import os
import resource
import signal
import socket
import sqlite3
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from queue import Queue

# A test overwrites this text in the recording. No file of the program has it.
MARKER = "REMEMBERED-VALUE-1".lower()

libc = ctypes.CDLL(None)


def write_through_mapping(name, text):
    """The mapping is gone before the start ends."""
    with open(name, "w+b") as file:
        file.truncate(len(text))
        with mmap.mmap(file.fileno(), 0) as mapped:
            mapped[:] = text


def start_counter():
    """Forks a child that counts in shared memory, whenever it gets a byte."""
    count = mmap.mmap(-1, 1)
    own_end, other_end = socket.socketpair()
    if os.fork() == 0:
        while other_end.recv(1):
            count[0] += 1
            other_end.send(b".")
        os._exit(0)

    def count_up():
        own_end.send(b".")
        own_end.recv(1)
        return count[0]

    count_up()
    return count_up


def start_doubler():
    questions, answers = Queue(), Queue()

    def serve():
        while True:
            answers.put(2 * questions.get())

    threading.Thread(target=serve, daemon=True).start()
    return lambda number: questions.put(number) or answers.get()


def attach_segment():
    """The first segment of System V memory has the same numbers on every node."""
    libc.shmat.restype = ctypes.c_void_p
    address = libc.shmat(libc.shmget(1, 16, 0o1600), None, 0)
    return (ctypes.c_char * 16).from_address(address)


@functools.cache
def piped_text():
    return os.read(piped, 100).decode()


def is_locked(name):
    command = ["flock", "--nonblock", name, "true"]
    return subprocess.run(command, check=False).returncode != 0


signals = []
signal.signal(signal.SIGALRM, lambda *_: signals.append("alarm"))
signal.setitimer(signal.ITIMER_REAL, 0.01)
time.sleep(0.05)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
os.kill(os.getpid(), signal.SIGUSR1)
sleeper = subprocess.Popen(["sleep", "100"])
sleeper.terminate()
sleeper.wait()

resource.setrlimit(resource.RLIMIT_NOFILE, (500, 500))
write_through_mapping("mapped", b"0123456789")
half_read = os.open("mapped", os.O_RDONLY)
os.read(half_read, 4)
lock = os.open("lock", os.O_CREAT | os.O_RDWR)
fcntl.flock(lock, fcntl.LOCK_EX)
lock_file = os.fstat(lock)
count_up = start_counter()
double = start_doubler()
segment = attach_segment()
segment.value = socket.gethostname().encode()
piped, into_pipe = os.pipe()
with open(__file__, "rb", buffering=0) as source:
    source.seek(5)
    libc.sendfile(into_pipe, source.fileno(), None, 7)

# SQLite refuses to write if the inode of its file is no longer the one that it has opened.
db = sqlite3.connect("app.db")
with contextlib.suppress(sqlite3.OperationalError), db:
    db.execute("create table states (input text primary key, state text)")


def state():
    with open("mapped") as mapped:
        return [
            MARKER,
            signals,
            signal.sigpending() == {signal.SIGUSR1},
            sleeper.returncode,
            resource.getrlimit(resource.RLIMIT_NOFILE),
            mapped.read(),
            os.lseek(half_read, 0, os.SEEK_CUR),
            is_locked("lock"),
            os.path.samestat(lock_file, os.stat("lock")),
            count_up() > 1,
            double(21),
            segment.value.decode(),
            piped_text(),
        ]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        with db:
            db.execute("insert or replace into states values (?, ?)", [self.path, str(state())])
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()


HTTPServer(("", 8000), Handler).serve_forever()
