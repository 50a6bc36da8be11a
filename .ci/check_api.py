"""Fails if the public API names a type that it does not export, or a main item has no example.

It reads the pages that `cargo doc --workspace` has written. Rustdoc links an exported type to its
page in the crate `aftermath`, and any other to the page in its internal crate.
"""

import re
import sys
from pathlib import Path

MAIN_ITEMS = {
    "struct": [
        "Scenario",
        "ServiceScenario",
        "System",
        "Host",
        "Sink",
        "Results",
        "Record",
        "Error",
        "Exploration",
        "Explored",
        "Registry",
    ],
    "fn": ["service"],
    "builder/struct": ["Fault", "Expect", "Workload"],
    "cli/fn": ["main"],
    "history/fn": ["check"],
    "operator/struct": ["OperatorKind"],
    "operator/trait": ["Operator"],
    "strategy/struct": ["StrategyEntry", "Replica", "Claim"],
    "strategy/trait": ["Strategy", "ReplicaProtocol"],
}

# What follows on a page is the implementations of traits.
END_OF_OWN_PART = re.compile(
    r'id="(?:trait-impl|synthetic-impl|implementors|foreign-impls)'
)
SIGNATURE = re.compile(
    r'<h4 class="code-header">.*?</h4>|<pre class="rust item-decl">.*?</pre>', re.DOTALL
)
INTERNAL_TYPE = re.compile(r'title="\w+ (aftermath_\w+::[\w:]+)"')


def own_part(page: Path) -> str:
    return END_OF_OWN_PART.split(page.read_text(encoding="utf-8"), maxsplit=1)[0]


def main() -> int:
    api = Path(sys.argv[1]) / "aftermath"
    problems = [
        f"{kind}.{name}: add an example to its documentation"
        for kind, names in MAIN_ITEMS.items()
        for name in names
        if "rust-example-rendered" not in own_part(api / f"{kind}.{name}.html")
    ]
    # This page lists the built-in operators. Without links to them, no type would look internal.
    operators = (api / "operator/trait.Operator.html").read_text(encoding="utf-8")
    if not INTERNAL_TYPE.search(operators):
        problems.append("rustdoc has linked to no internal crate: run `.ci/run docs`")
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
