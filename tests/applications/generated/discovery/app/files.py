"""Uploaded files, and the JSON file that lists the orders."""

import json
import os
import threading

from settings import DESIGN, NAMES, random_id

INDEX_FILE = f"{NAMES['index']}.json"

index_lock = threading.Lock()


def prepare() -> None:
    if DESIGN.upload:
        os.makedirs(NAMES["uploads"], exist_ok=True)
        sync_folder(".")
    if DESIGN.index and not os.path.exists(INDEX_FILE):
        write_durably(INDEX_FILE, "[]" if DESIGN.index == "list" else "{}", is_atomic=True)


def sync_folder(path: str) -> None:
    folder = os.open(path, os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)


def write_durably(path: str, text: str, is_atomic: bool) -> None:
    first_path = f"{path}.tmp" if is_atomic else path
    with open(first_path, "w") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    if is_atomic:
        os.replace(first_path, path)
    sync_folder(os.path.dirname(path) or ".")


def new_upload_path() -> str:
    return f"{NAMES['uploads']}/{random_id()}.txt"


def save_upload(path: str, order: dict) -> None:
    text = f"Please deliver the {order['product']} to {order['customer']}.\n"
    write_durably(path, text, is_atomic=DESIGN.upload == "renamed")


def add_to_index(ref: str, order_id: str | int) -> None:
    """Does nothing if the order is already listed."""
    with index_lock:
        with open(INDEX_FILE) as file:
            index = json.load(file)
        if DESIGN.index == "list":
            entry = {NAMES["ref"]: ref, NAMES["order_id"]: order_id}
            changed = index if entry in index else [*index, entry]
        else:
            changed = index | {ref: {NAMES["order_id"]: order_id}}
        if changed != index:
            write_durably(INDEX_FILE, json.dumps(changed, sort_keys=True), is_atomic=True)
