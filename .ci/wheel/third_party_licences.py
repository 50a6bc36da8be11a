"""Prints the licences of the crates that are compiled into the program.

Most of them require their notice in every copy, also in a binary one.

    python3 third_party_licences.py FEATURES      in the checkout
"""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

NOTICE_PREFIXES = ("LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE", "UNLICENSE")


def cargo(*arguments: str) -> str:
    return subprocess.check_output(["cargo", *arguments, "--locked"], text=True)


def third_party_packages(features: str) -> list[dict[str, Any]]:
    """The metadata of the program's dependencies, without those that only run in the build."""
    tree = cargo("tree", "--features", features, "--edges=normal,no-proc-macro", "--prefix=none")
    linked = {tuple(line.split()[:2]) for line in tree.splitlines()}
    metadata = cargo("metadata", "--features", features, "--format-version=1")
    return [
        package
        for package in json.loads(metadata)["packages"]
        if package["source"] and (package["name"], "v" + package["version"]) in linked
    ]


def notices(package: dict[str, Any]) -> list[str]:
    """The texts of a package's licence files, with those of the C libraries that it bundles."""
    files = sorted(Path(package["manifest_path"]).parent.rglob("*"))
    return [
        file.read_text(encoding="utf-8", errors="replace").strip()
        for file in files
        if file.is_file()
        and (file.name.upper().startswith(NOTICE_PREFIXES) or file.parent.name == "LICENSES")
    ]


def main() -> None:
    print("aftermath contains these crates. The numbered texts follow the list.")
    print("A crate without a number ships no text, so that of its licence applies.\n")
    texts: list[str] = []
    for package in third_party_packages(sys.argv[1]):
        print(f"{package['name']} {package['version']}: {package['license']}")
        if package["authors"]:
            print(f"  by {', '.join(package['authors'])}")
        for text in notices(package):
            if text not in texts:
                texts.append(text)
            print(f"  text {texts.index(text) + 1}")
    for number, text in enumerate(texts, start=1):
        print(f"\n{'=' * 30} text {number} {'=' * 30}\n\n{text}")


if __name__ == "__main__":
    main()
