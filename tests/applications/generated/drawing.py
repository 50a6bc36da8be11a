"""Draws correct and buggy designs of one kind, so that rare choices get their turn."""

import random
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from case import Bugs

Design = TypeVar("Design")

# Not every choice can make a bug, so another is tried after so many designs.
DESIGNS_PER_CHOICE = 10

# Some values of the main choice are never correct, so another is tried after so many draws.
DRAWS_PER_VALUE = 200


@dataclass(frozen=True)
class Designs(Generic[Design]):
    build: Callable[..., Design]
    # The values of each choice. One that is listed twice is drawn twice as often.
    choices: Mapping[str, Sequence[Any]]
    # The choice whose values are equally common in correct designs, however rarely one is correct.
    main_choice: str
    # The model. It returns `None` for a design that makes no sense or has no certain verdict.
    bugs: Callable[[Design], Bugs | None]

    def draw(self, chance: random.Random, is_buggy: bool) -> tuple[Design, Bugs]:
        design = self.build(**(self.buggy(chance) if is_buggy else self.correct(chance)))
        bugs = self.bugs(design)
        assert bugs is not None
        return design, bugs

    def verdict(self, chosen: dict[str, Any]) -> str:
        bugs = self.bugs(self.build(**chosen))
        if bugs is None:
            return "none"
        return "buggy" if any(bugs.values()) else "correct"

    def correct(self, chance: random.Random) -> dict[str, Any]:
        while True:
            main = {self.main_choice: chance.choice(self.choices[self.main_choice])}
            for _ in range(DRAWS_PER_VALUE):
                chosen = {name: chance.choice(values) for name, values in self.choices.items()}
                if self.verdict(chosen | main) == "correct":
                    return chosen | main

    def buggy(self, chance: random.Random) -> dict[str, Any]:
        """A correct design with one choice changed. Each choice is equally likely to be tried, so
        the plainest bug crowds out no other."""
        while True:
            name = chance.choice(sorted(self.choices))
            for _ in range(DESIGNS_PER_CHOICE):
                correct = self.correct(chance)
                values = [value for value in self.choices[name] if value != correct[name]]
                for value in chance.sample(values, len(values)):
                    if self.verdict(correct | {name: value}) == "buggy":
                        return correct | {name: value}
