"""Works out whether a design has a race, by trying the interleavings of two requests.

An end state is right if some serial order gives it. A design is:

- correct if every interleaving of any two requests ends right;
- buggy if holding one request at a step, while the other runs as far as it can, ends wrong however
  the two go on;
- not used otherwise, because it depends on the scheduler whether `overlap` shows its race.
"""

import functools
import itertools
from collections.abc import Iterator

from case import Bugs

from races.design import Design, Input
from races.world import Request, World


def serve(world: World, inputs: list[Input]) -> World:
    """The world after these inputs, one at a time."""
    world = world.copy()
    for given in inputs:
        run_on(world, world.receive(given))
    return world


def run_on(world: World, request: Request) -> None:
    while world.can_advance(request):
        world.advance(request)


class Overlap:
    """An input that overlaps with a later one, or with its copy if `second` equals `first`."""

    def __init__(self, design: Design, first: Input, second: Input):
        place = design.inputs.index(first)
        self.is_copy = first == second
        self.rest = [given for given in design.inputs[place + 1 :] if given != second]
        before = serve(World(design), design.inputs[:place])
        orders = [[first, second], [first] if self.is_copy else [second, first]]
        self.right_ends = {serve(before, order + self.rest).outputs() for order in orders}
        self.start = before
        self.start.receive(first)
        self.start.receive(second)

    def ends(self, start: World) -> Iterator[str]:
        """The outputs after each way in which the two requests can go on."""
        worlds = [start]
        known = set()
        while worlds:
            world = worlds.pop()
            ready = [request.serial for request in world.requests if world.can_advance(request)]
            if not ready:
                yield from self.ends_after_resends(world)
            for serial in ready:
                after = world.copy()
                after.advance(after.requests[serial])
                if (fingerprint := after.fingerprint()) not in known:
                    known.add(fingerprint)
                    worlds.append(after)

    def ends_after_resends(self, world: World) -> Iterator[str]:
        pair = world.requests[-2:]
        assert not any(request.todo for request in pair), f"deadlock: {world.design}"
        losers = [each.input for each in pair if each.status == 409 or each.status >= 500]
        for resends in itertools.permutations(losers):
            yield serve(world, [*resends, *self.rest]).outputs()

    def can_end_wrong(self) -> bool:
        return any(end not in self.right_ends for end in self.ends(self.start))

    def is_wrong_after_a_hold(self) -> bool:
        world = self.start.copy()
        first = world.requests[-2]
        while first.todo:
            if world.can_be_held(first):
                held = world.copy()
                held.requests[-2].is_queued = False
                run_on(held, held.requests[-1])
                if self.right_ends.isdisjoint(self.ends(held)):
                    return True
            world.advance(first)
        return False


@functools.cache
def bugs(design: Design) -> Bugs | None:
    if not design.is_coherent:
        return None
    # The last input has a thing of its own and is held back, so no verdict may rest on it.
    swept = design.inputs[:-1]
    rivals = [given for given in swept if given.name == swept[0].name]
    if Overlap(design, *rivals).is_wrong_after_a_hold():
        return {"overlap": "two inputs end as in a serial order"}
    if any(Overlap(design, given, given).is_wrong_after_a_hold() for given in swept):
        return {"overlap": "an input and its copy end as one or two serial copies"}
    pairs = itertools.combinations_with_replacement(design.inputs, 2)
    if any(Overlap(design, *pair).can_end_wrong() for pair in pairs if pair[0] in swept):
        return None
    return {"overlap": None}
