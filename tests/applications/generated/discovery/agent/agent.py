"""The tampering tool. It runs beside the application, and follows `plan.json`.

It dumps all places before the inputs and after the last one, and then does the damage of its seed.
Its files are in its own folder, which the scenario passes through:

    started-SEED.json   the time of the node's last start
    before-SEED.json    the first dump, which must outlast the restart of the node
    receipt-SEED.json   the possible damages, the edit that it has made, and the times
"""

import dataclasses
import json
import os
import random
import time
from pathlib import Path

from damages import Dump, Edit, possible_damages
from stores import Place, find_places

FOLDER = Path(__file__).parent
SEED = os.environ["SEED"]


def dump(places: dict[str, Place]) -> Dump:
    """An empty place is left out, because a prefix or a folder without entries is not found."""
    return {name: rows for name, place in places.items() if (rows := place.rows())}


def apply_and_verify(edit: Edit, place: Place, after: Dump) -> None:
    """A further dump must differ from the last one by this edit, and by nothing else."""
    rows = dict(after.get(edit.place, {}))
    if edit.old:
        del rows[place.key_of(edit.old)]
    if edit.new:
        rows[place.key_of(edit.new)] = edit.new
    expected = {name: own for name, own in (after | {edit.place: rows}).items() if own}
    place.replace(edit.old, edit.new)
    if expected == after or dump(find_places()) != expected:
        raise RuntimeError(f"the places do not show {edit}")


def main() -> None:
    (FOLDER / f"started-{SEED}.json").write_text(json.dumps(time.time()))
    plan = json.loads((FOLDER / "plan.json").read_text())
    if not plan:
        # This is the pilot run, from which the times of the plan are worked out.
        return

    before_file = FOLDER / f"before-{SEED}.json"
    if time.time() < plan["first_dump_at"]:
        time.sleep(plan["first_dump_at"] - time.time())
        before_file.write_text(json.dumps({"dump": dump(find_places()), "at": time.time()}))
        # The restart of the node starts this tool again.
        return

    time.sleep(plan["second_dump_at"] - time.time())
    receipt = {"second_dump_at": time.time()}
    before = json.loads(before_file.read_text())
    places = find_places(before["dump"])
    after = dump(places)
    damages = possible_damages(places, before["dump"], after)
    receipt |= {"first_dump_at": before["at"], "possible": list(damages), "done": None}
    if damage := plan["damages"][SEED]:
        edit = random.Random(int(SEED)).choice(damages[damage])
        apply_and_verify(edit, places[edit.place], after)
        receipt |= {"done": damage, "edit": dataclasses.asdict(edit)}
    (FOLDER / f"receipt-{SEED}.json").write_text(json.dumps(receipt, indent=2))


if __name__ == "__main__":
    main()
