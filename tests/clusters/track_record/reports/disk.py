"""A file system in an image file, which can lose power.

The image has only what the kernel has sent to the loop device. A copy of it therefore lacks what
was only in the page cache, as a disk does after a power loss. This is the mildest power loss: no
write that reached the device is lost, torn or reordered.
"""

import os
import subprocess
from pathlib import Path

from experiment import Failed, Trial, run, wait_until

# The image is sparse. XFS needs at least 300 MiB.
SIZE_BYTES = 512 * 2**20


def sync(path: Path) -> None:
    """Syncs one file or folder."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


class Disk:
    """A new file system with default options, which is mounted at `path`."""

    def __init__(self, trial: Trial, file_system: str = "ext4") -> None:
        self.path = trial.folder / "disk"
        self.image = trial.folder / "disk.img"
        self.path.mkdir()
        with self.image.open("wb") as image:
            image.truncate(SIZE_BYTES)
        # By default, ext4 would initialise a new file system in the background while it is mounted.
        options = ["-b4096", "-Elazy_itable_init=0"] if file_system == "ext4" else []
        run(f"mkfs.{file_system}", "-q", *options, self.image)
        trial.cleanup.callback(self.unmount)
        self.mount()

    def mount(self) -> None:
        run("mount", "-o", "loop", self.image, self.path)

    def unmount(self) -> None:
        # A child of a killed server may keep a file open for a moment longer.
        def unmounted() -> bool:
            subprocess.run(["umount", self.path], capture_output=True, check=False)
            return not self.path.is_mount()

        wait_until(unmounted, "the image was unmounted")

    def sync(self) -> None:
        """Syncs this file system, and no other."""
        run("sync", "--file-system", self.path)

    def writes(self) -> tuple[str, str]:
        """Returns the device's counts of completed writes and of requests in flight."""
        device = self.path.stat().st_dev
        fields = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()
        return fields[4], fields[8]

    def lose_power(self) -> None:
        """Replaces the file system by what has reached the device. Kill its users first."""
        copy = self.image.with_suffix(".copy")
        # If the kernel writes during the copy, the copy may be a state that the disk never had.
        for _ in range(10):
            completed, _in_flight = self.writes()
            run("cp", "--sparse=always", self.image, copy)
            if self.writes() == (completed, "0"):
                break
        else:
            raise Failed("the kernel kept writing to the image while it was copied")
        self.unmount()
        copy.replace(self.image)
        self.mount()
