"""Changes the files in each folder of FOLDERS in every way, and then takes notes.

It exits if a folder is not as the test has made it, or if a restart has undone a change.
"""

import json
import mmap
import os
import shutil
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

ORIGINALS = ["appended", "cut", "dated", "deleted", "linked", "locked", "mapped", "moved"]
ORIGINALS += ["overwritten", "replaced", "emptied/file", "tree/inner/file"]


def contents(folder):
    files = (path for path in folder.rglob("*") if path.is_file())
    return {str(path.relative_to(folder)): path.read_text() for path in files}


def change(folder):
    assert contents(folder) == dict.fromkeys(ORIGINALS, "mine"), contents(folder)
    assert (folder / "locked").stat().st_mode & 0o600 == 0o600
    (folder / "created").write_text("new")
    (folder / "overwritten").write_text("new")
    with (folder / "appended").open("a") as file:
        file.write("+")
    os.truncate(folder / "cut", 2)
    with (folder / "mapped").open("r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
        mapped[:1] = b"w"
    (folder / "moved").rename(folder / "replaced")
    (folder / "second name").hardlink_to(folder / "linked")
    (folder / "second name").write_text("new")
    (folder / "pointer").symlink_to("created")
    (folder / "deleted").unlink()
    (folder / "locked").chmod(0o400)
    os.utime(folder / "dated", (1, 1))
    shutil.rmtree(folder / "emptied")
    (folder / "emptied").mkdir()
    # Only under a tracer can a folder of the machine be renamed with one call.
    move = shutil.move if os.environ["TIME"] == "real" else os.rename
    move(folder / "tree", folder / "bush")


def check_changed(folder):
    expected = dict.fromkeys(["created", "overwritten", "linked", "second name", "pointer"], "new")
    expected |= dict.fromkeys(["dated", "locked", "replaced", "bush/inner/file"], "mine")
    expected |= {"appended": "mine+", "cut": "mi", "mapped": "wine"}
    assert contents(folder) == expected, contents(folder)
    assert (folder / "locked").stat().st_mode & 0o777 == 0o400
    assert (folder / "dated").stat().st_mtime == 1


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        note = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with open(f"{note['id']}.json", "w") as file:
            print(json.dumps(note), file=file, flush=True)
            os.fsync(file.fileno())
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n")


is_restart = Path("started").exists()
for name in os.environ["FOLDERS"].split(":"):
    if not is_restart:
        change(Path(name))
    check_changed(Path(name))
Path("started").touch()
HTTPServer(("", 8000), Handler).serve_forever(60)
