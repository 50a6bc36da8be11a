"""Asks which node answers at the floating address. With the argument `server`, gives the answer."""

import os
import socket
import socketserver
import sys

from aftermath_client import serve

ADDRESS, PORT = "10.77.0.200", 7000


class Greeter(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.wfile.write(os.environ["NAME"].encode() + b"\n")


def ping(_: None) -> str:
    with socket.create_connection((ADDRESS, PORT), timeout=0.2) as connection:
        name = connection.makefile().readline().strip()
    if not name:
        raise ConnectionError("closed without an answer")
    return name


if sys.argv[1:] == ["server"]:
    socketserver.TCPServer.allow_reuse_address = True
    socketserver.TCPServer(("", PORT), Greeter).serve_forever()
else:
    serve(ping=ping)
