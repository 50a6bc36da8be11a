"""Generated shops whose scenarios have no outputs, and the checks that `check_discovery.py` runs.

`app/` is the shop, and `agent/` is the tampering tool. Both run inside a node.
"""
