"""Runs a command under a seccomp filter that refuses some system calls of x86_64.

Usage: refuse.py EPERM|ENOSYS|KILL CALL[,CALL...] COMMAND...
"""

import ctypes
import errno
import os
import struct
import sys

IS_ARM = os.uname().machine == "aarch64"
NUMBERS = {
    "ptrace": 117 if IS_ARM else 101,
    "personality": 92 if IS_ARM else 135,
    "unshare": 97 if IS_ARM else 272,
    "process_vm_readv": 270 if IS_ARM else 310,
    "pidfd_getfd": 438,
}

LOAD_NUMBER, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
KILL, FAIL, ALLOW = 0x8000_0000, 0x0005_0000, 0x7FFF_0000
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2


def instruction(code, value, skip_if_false=0):
    return struct.pack("HBBI", code, 0, skip_if_false, value)


how, calls, *command = sys.argv[1:]
refusal = KILL if how == "KILL" else FAIL | getattr(errno, how)
rules = [instruction(LOAD_NUMBER, 0)]
for call in calls.split(","):
    rules += [instruction(JUMP_IF_EQUAL, NUMBERS[call], 1), instruction(RETURN, refusal)]
rules.append(instruction(RETURN, ALLOW))

code = ctypes.create_string_buffer(b"".join(rules))
program = struct.pack("HP", len(rules), ctypes.addressof(code))
libc = ctypes.CDLL(None)
zero = ctypes.c_ulong(0)
assert libc.prctl(PR_SET_NO_NEW_PRIVS, ctypes.c_ulong(1), zero, zero, zero) == 0
assert libc.prctl(PR_SET_SECCOMP, ctypes.c_ulong(SECCOMP_MODE_FILTER), program) == 0
os.execvp(command[0], command)
