"""A set of integers on port 7000. $STORE names the function that keeps them on the disk."""

import ctypes
import glob
import mmap
import os
import socket
import struct
import threading

APPEND = os.O_WRONLY | os.O_CREAT | os.O_APPEND
RWF_DSYNC = 2


def line(value):
    return b"%d\n" % value


def read_logs():
    """The complete lines of all logs."""
    values = []
    for path in sorted(glob.glob("log*") + glob.glob("/tmp/log")):
        with open(path, "rb") as file:
            values += [int(text) for text in file.read().split(b"\n")[:-1]]
    return values


def log(sync, path="log"):
    fd = os.open(path, APPEND)

    def add(value):
        os.write(fd, line(value))
        sync(fd)

    return add, read_logs


def synced():
    return log(os.fsync)


def synced_in_memory():
    return log(os.fsync, "/tmp/log")


def reply_during_sync():
    return log(lambda fd: threading.Thread(target=os.fsync, args=[fd]).start())


def beside_dsync():
    """Like LMDB with MDB_NOSYNC, it has a synchronous descriptor that it never uses."""
    os.open("log", APPEND | os.O_DSYNC)
    return log(lambda _: None)


def syncfs_of_memory():
    memory = os.open("/dev/shm", os.O_RDONLY)
    return log(lambda _: ctypes.CDLL(None).syncfs(memory))


def write_with_dsync(fd, data):
    """A Python that was built for an old C library has no flags in os.pwritev."""
    vector = struct.pack("PN", ctypes.cast(data, ctypes.c_void_p).value, len(data))
    written = ctypes.CDLL(None).pwritev2(fd, vector, 1, ctypes.c_long(0), RWF_DSYNC)
    assert written == len(data)


def synchronous_writes():
    """Each value gets a file, whose name only the commit for its write makes durable."""

    def add(value):
        flags = [os.O_DSYNC | os.O_APPEND, os.O_SYNC, 0][value % 3]
        first = os.open("new", os.O_WRONLY | os.O_CREAT | flags)
        os.rename("new", f"log{value}")
        fd = os.dup(first)
        if flags:
            os.write(fd, line(value))
        else:
            write_with_dsync(fd, line(value))
        os.close(fd)
        os.close(first)

    return add, read_logs


def mapped():
    """Its msync names one byte of the page, through a name that the file no longer has."""
    os.close(os.open("page", APPEND))
    os.link("page", "link")
    fd = os.open("link", os.O_RDWR)
    os.ftruncate(fd, mmap.PAGESIZE)
    page = mmap.mmap(fd, mmap.PAGESIZE)
    os.unlink("link")
    os.fsync(fd)

    def add(value):
        struct.pack_into("<i", page, 4 * value, value)
        page.flush(0, 1)

    return add, lambda: [value for (value,) in struct.iter_unpack("<i", page) if value]


def rewritten():
    """It empties its only copy and writes it again, and so is at risk until the sync ends."""

    def add(value):
        text = b"".join(map(line, [*read_logs(), value]))
        with open("log", "wb", buffering=0) as file:
            file.write(text)
            os.fsync(file.fileno())

    return add, read_logs


add, values = globals()[os.environ["STORE"]]()
server = socket.create_server(("", 7000))
open("/run/ready", "w").close()
while True:
    with server.accept()[0] as connection:
        request = connection.recv(99)
        if request == b"final":
            connection.sendall(b"%r\n" % values())
        elif request:
            add(int(request))
            connection.sendall(b"null\n")
