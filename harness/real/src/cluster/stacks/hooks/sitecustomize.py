"""On SIGURG, tells aftermath the stack of every thread and of every suspended coroutine."""

import faulthandler
import gc
import os
import signal
import sys
import types

# aftermath takes what is written to this descriptor, which is not open.
DUMPS = 1000000


def describe(coroutine: object) -> str:
    """The frames of a coroutine and of those that it awaits, as faulthandler writes them."""
    text = ""
    while isinstance(coroutine, types.CoroutineType) and coroutine.cr_frame:
        frame = coroutine.cr_frame
        text = f'  File "{frame.f_code.co_filename}", line {frame.f_lineno} in it\n{text}'
        coroutine = coroutine.cr_await
    return f"Coroutine\n{text}"


def dump_coroutines(*_: object) -> None:
    # The collector knows the coroutines of every event loop.
    found = [it for it in gc.get_objects() if type(it) is types.CoroutineType]
    awaited = {id(it.cr_await) for it in found}
    text = "".join(describe(it) for it in found if id(it) not in awaited)
    os.write(DUMPS, f"{text}End of stacks\n".encode(errors="replace"))


def load_own_sitecustomize() -> None:
    """Imports the module of the program that this one hides, if there is one."""
    sys.path.remove(os.path.dirname(__file__))
    this = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError:
        sys.modules[__name__] = this


signal.signal(signal.SIGURG, dump_coroutines)
# Unlike a handler in Python, this also works in other threads and inside of a C library.
faulthandler.register(signal.SIGURG, file=DUMPS, chain=True)
load_own_sitecustomize()
