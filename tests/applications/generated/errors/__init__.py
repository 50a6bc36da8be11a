"""Shops that must charge each order once, although calls fail with an error or a reset."""

import random
from pathlib import Path

from case import Case
from drawing import Designs

from errors import model, program
from errors.design import CHOICES, Design

DESIGNS = Designs(Design, CHOICES, "notice", model.bugs)


def generate(chance: random.Random, is_buggy: bool, folder: Path) -> Case:
    design, bugs = DESIGNS.draw(chance, is_buggy)
    return Case(program.write(design, chance, folder), bugs)
