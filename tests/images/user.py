"""Runs aftermath on a copy of a project, as a user without root.

Root runs the program as the user nobody, who then cannot read the machine's own PostgreSQL and Redis."""

import os
import shutil
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path

NOBODY = 65534
WITHOUT_ROOT = f"""
[ ! -d /usr/lib/postgresql ] || mount -t tmpfs none /usr/lib/postgresql
[ ! -e /usr/bin/redis-server ] || mount --bind /dev/null /usr/bin/redis-server
exec setpriv --reuid {NOBODY} --regid {NOBODY} --clear-groups "$@"
"""


def aftermath(folder, *arguments, **variables):
    drops_root = ["unshare", "--mount", "sh", "-ec", WITHOUT_ROOT, "sh"] if os.geteuid() == 0 else []
    own = {"HOME": str(folder), "AFTERMATH_CACHE": str(folder / "cache"), **variables}
    command = [*drops_root, folder / "aftermath", *arguments]
    return subprocess.run(command, cwd=folder, env={**os.environ, **own}, check=False).returncode


@contextmanager
def project(source, program, out, images=None):
    """A copy of a folder with the program and its images. What it has in `out` is kept."""
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        shutil.copytree(source, folder, dirs_exist_ok=True)
        shutil.copy(program, folder / "aftermath")
        (folder / "out").mkdir()
        if images:
            shutil.copytree(images, folder / "images")
        if os.geteuid() == 0:
            subprocess.run(["chown", "-R", f"{NOBODY}:{NOBODY}", folder], check=True)
        try:
            yield folder
        finally:
            shutil.copytree(folder / "out", out, dirs_exist_ok=True)
