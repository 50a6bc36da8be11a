"""Fails if the public API names a type that it does not export, or a main item has no example.

It reads the pages that `cargo doc --workspace` has written. Rustdoc links an exported type to its
page in the crate `aftermath`, and any other to the page in its internal crate.
"""

import re
import sys
from pathlib import Path

MAIN_ITEMS = """
    struct.Scenario struct.ServiceScenario struct.System struct.Host struct.Sink struct.Results
    struct.Record struct.Error struct.Exploration struct.Explored struct.Registry fn.service
    builder/struct.Fault builder/struct.Expect builder/struct.Workload history/fn.check cli/fn.main
    strategy/trait.Strategy strategy/struct.StrategyEntry strategy/trait.ReplicaProtocol
    strategy/struct.Replica strategy/struct.Claim operator/trait.Operator
    operator/struct.OperatorKind
""".split()

# What follows on a page is the implementations of traits.
END_OF_OWN_PART = re.compile(r'id="(?:trait-impl|synthetic-impl|implementors|foreign-impls)')
SIGNATURE = re.compile(r'<h4 class="code-header">.*?</h4>|<pre class="rust item-decl">.*?</pre>', re.DOTALL)
INTERNAL_TYPE = re.compile(r'title="\w+ (aftermath_\w+::[\w:]+)"')


def own_part(page: Path) -> str:
    return END_OF_OWN_PART.split(page.read_text(encoding="utf-8"), maxsplit=1)[0]


def main() -> int:
    api = Path(sys.argv[1]) / "aftermath"
    problems = [
        f"{item}: add an example to its documentation"
        for item in MAIN_ITEMS
        if "rust-example-rendered" not in own_part(api / f"{item}.html")
    ]
    for page in sorted(api.rglob("*.html")):
        signatures = "".join(SIGNATURE.findall(own_part(page)))
        problems += [
            f"{page.relative_to(api).with_suffix('')}: export {name}, or hide what uses it"
            for name in sorted(set(INTERNAL_TYPE.findall(signatures)))
        ]
    for problem in problems:
        print(f"error: {problem}", file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
