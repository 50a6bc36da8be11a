"""Stores an order after a row of reads at PostgreSQL. Each BUG shows at only one of those reads."""

import ctypes
import json
import mmap
import os
import socket

import psycopg2

BUG = os.environ["BUG"]
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p
libc.mprotect.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int]
flag = ctypes.c_char()
if BUG == "mapped flag":
    file = os.open("flag", os.O_RDWR | os.O_CREAT)
    os.ftruncate(file, 1)
    flag = ctypes.c_char.from_address(libc.mmap(None, 1, mmap.PROT_READ, mmap.MAP_SHARED, file, 0))


def set_flag(value):
    if BUG == "mapped flag":
        libc.mprotect(ctypes.addressof(flag), 1, mmap.PROT_READ | mmap.PROT_WRITE)
        flag.value = value
        libc.mprotect(ctypes.addressof(flag), 1, mmap.PROT_READ)


def place(database, order):
    def read(query):
        database.execute(query)
        return database.fetchone()[0]

    if flag.value == b"1" or read("select is_busy from state"):
        set_flag(b"0")
        database.execute("update state set is_busy = false")
        return
    read("select 1 from a")
    set_flag(b"1")
    read("select mark(true) from b" if BUG == "writing select" else "select 1 from b")
    set_flag(b"0")
    read("select mark(false) from c" if BUG == "writing select" else "select 1 from c")
    try:
        amount = read("select amount from prices")
    except psycopg2.Error:
        if BUG != "swallowed read":
            raise
        amount, database = 0, connect()
    read("select 1 from d")
    database.execute("insert into orders values (%s, %s) on conflict do nothing", [order, amount])


def connect():
    connection = psycopg2.connect(os.environ["DATABASE_URL"])
    connection.autocommit = True
    return connection.cursor()


cursor = connect()
server = socket.create_server(("", 8000))
while True:
    with server.accept()[0] as peer:
        if request := peer.recv(65536):
            place(cursor, json.loads(request.partition(b"\r\n\r\n")[2])["id"])
            peer.sendall(b"HTTP/1.0 204 -\r\n\r\n")
