"""Checks each line of the manual's contract for containers, at every start, and then takes orders.

An order is stored only 15 s after its reply, so a stop loses it unless the grace period is longer.
"""

import errno
import json
import os
import signal
import socket
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

APP = 999


def fails_with(number, action):
    try:
        action()
    except OSError as error:
        return error.errno == number
    return False


def check_process_1():
    assert (os.getpid(), os.getppid(), os.readlink("/proc/self")) == (1, 0, "1")
    subprocess.run(["sh", "-c", "sleep 1 & kill -TERM 1"], check=True)
    assert os.wait()[1] == 0, "process 1 survives SIGTERM, and adopts the orphan"


def check_memory():
    is_restart = Path("/home/app/started").exists()
    assert is_restart or not Path("/data/orders").exists(), "the image's files survive a restart"
    for mark in "/scratch/mark", "/dev/shm/mark":
        Path(mark).touch(exist_ok=False)
    Path("/home/app/started").touch()


def check_resolver():
    assert "nameserver 127.0.0.11" in Path("/etc/resolv.conf").read_text()
    with socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        resolver.bind(("", 53))
    with socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.sendto(b"id\1\0\0\1\0\0\0\0\0\0\3web\0\0\1\0\1", ("127.0.0.11", 53))
        assert socket.inet_ntoa(resolver.recv(512)[-4:]) == socket.gethostbyname("web")
    assert fails_with(socket.EAI_NONAME, lambda: socket.gethostbyname("unknown.example"))


def check_users():
    assert os.getuid() == 0
    assert not os.access("/proc/sys/kernel/hostname", os.W_OK)
    os.chown("/data", APP, APP)
    assert subprocess.check_output(["gosu", "app", "id", "-u"]) == b"999\n"
    os.seteuid(APP)
    os.seteuid(0)
    os.setgroups([])
    os.setgid(APP)
    os.setuid(APP)
    assert (os.getresuid(), os.getegid(), os.stat("/data").st_uid) == ((APP,) * 3, APP, APP)
    assert fails_with(errno.EPERM, lambda: os.setuid(0))
    assert Path("/proc/self/uid_map").read_text().split()[2] == "1", "it has only one real user"


def store(order):
    with open("/data/orders", "a") as file:
        print(order, file=file)


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["id"]
        threading.Timer(15, store, [order]).start()
        self.send_response(202 if self.headers["Host"] == "web:8000" else 500)
        self.end_headers()


if sys.argv[1] == "health":
    assert b"serve" in Path("/proc/1/cmdline").read_bytes(), "a health check joins the container"
    socket.create_connection(("localhost", 8000)).close()
else:
    check_process_1()
    check_memory()
    check_resolver()
    check_users()
    # Python waits for its timers before it exits.
    signal.signal(signal.SIGQUIT, lambda *_: sys.exit())
    time.sleep(8)
    HTTPServer(("", 8000), Api).serve_forever(60)
