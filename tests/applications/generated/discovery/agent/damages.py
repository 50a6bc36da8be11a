"""Works out, from a dump before the inputs and one after them, how each change can be damaged."""

from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from stores import Place, Row, Rows

# The rows of each place, by its name.
Dump = dict[str, Rows]

# An id of this length is no coincidence, even as a part of a longer text.
LONG_ID = 16


@dataclass(frozen=True)
class Edit:
    place: str
    old: Row | None
    new: Row | None


def possible_damages(places: dict[str, Place], before: Dump, after: Dump) -> dict[str, list[Edit]]:
    """Each damage, such as "remove from table orders", with the edits that would each do it."""
    ids = {
        name: set(filter(can_be_id, map(place.id_of, after.get(name, {}).values())))
        for name, place in places.items()
    }
    damages = defaultdict(list)
    for name in sorted(before.keys() | after.keys()):
        earlier, later = before.get(name, {}), after.get(name, {})
        for key in sorted(earlier.keys() - later.keys()):
            damages[f"undo a deletion in {name}"].append(Edit(name, None, earlier[key]))

        changed = {key: row for key, row in sorted(later.items()) if row != earlier.get(key)}
        if not changed:
            continue
        foreign_ids = set().union(*(own for other, own in ids.items() if other != name))
        for key, row in changed.items():
            damages[f"remove from {name}"].append(Edit(name, row, None))
            if key in earlier:
                damages[f"undo an update in {name}"].append(Edit(name, row, earlier[key]))
            for column, cell in row.items():
                # A serial id equals those of other tables without referring to them.
                if places[name].key_columns == [column] or cell == earlier.get(key, {}).get(column):
                    continue
                if (dangling := dangling_link(cell, foreign_ids)) is not None:
                    edit = Edit(name, row, row | {column: dangling})
                    damages[f"break a link in {column} of {name}"].append(edit)
    return dict(damages)


def can_be_id(value: Any) -> bool:
    return type(value) in (int, str)


def dangling_link(cell: Any, ids: set[int | str]) -> int | str | None:
    """If the cell refers to one of the ids, returns a cell of its form that refers to none.

    A small number may equal an id by chance. Changing it is then still a damage.
    """
    if can_be_id(cell) and cell in ids:
        return cell + 10_000 if isinstance(cell, int) else other_id(cell)
    if isinstance(cell, str):
        for known in sorted(map(str, ids)):
            if len(known) >= LONG_ID and known in cell:
                return cell.replace(known, other_id(known))
    return None


def other_id(text: str) -> str:
    """Changes the last character. A hexadecimal id or a UUID stays one."""
    return text[:-1] + ("1" if text.endswith("0") else "0")
