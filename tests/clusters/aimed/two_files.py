"""A set whose members lie in `log`, and whose size lies in a second file.

Each file is either appended to or overwritten, as $LOG_IS and $SIZE_IS say. With BUG=1, the log is
not synced before the size is written, so the size can survive without the member that it counts.
"""
import _socket as socket
import os

WIDTH = 8
MISSING = 999999


def open_file(name, mode, reserved):
    file = os.open(name, os.O_RDWR | os.O_CREAT)
    if mode == "overwritten" and os.fstat(file).st_size == 0:
        os.write(file, b"0" * reserved)
    return file


def read_number(file, index):
    return int(os.pread(file, WIDTH, WIDTH * index) or 0)


def write_number(file, index, number):
    os.pwrite(file, b"%08d" % number, WIDTH * index)


log = open_file("log", os.environ["LOG_IS"], 4096)
sizes = open_file(os.environ["SIZE_FILE"], os.environ["SIZE_IS"], WIDTH)
appends_sizes = os.environ["SIZE_IS"] == "appended"
size = os.fstat(sizes).st_size // WIDTH if appends_sizes else read_number(sizes, 0)

listener = socket.socket()
listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
listener.bind(("", 7000))
listener.listen()
open("/run/healthy", "w").close()
while True:
    peer = socket.socket(fileno=listener._accept()[0])
    try:
        request = peer.recv(99)
        if request == b"final":
            members = [read_number(log, index) or MISSING for index in range(size)]
            peer.sendall(str(members).encode())
        elif request:
            write_number(log, size, int(request))
            if os.environ["BUG"] == "0":
                os.fdatasync(log)
            write_number(sizes, size if appends_sizes else 0, size + 1)
            size += 1
            os.fdatasync(log)
            os.fdatasync(sizes)
            peer.sendall(b"null")
    except OSError:
        pass
    peer.close()
