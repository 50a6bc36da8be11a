"""Writes the Parquet files of this folder with pyarrow: python3 make.py"""

import datetime
import decimal
import uuid
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq

HERE = Path(__file__).parent
NS = 1_709_649_000_123_456_789

TYPES = pa.table(
    {
        "id": pa.array([1, 2, 2**64 - 1], pa.uint64()),
        "float": pa.array([0.1, float("nan"), None], pa.float32()),
        "decimal": pa.array(
            [decimal.Decimal("12345678901234567890.50"), decimal.Decimal("-0.05"), None],
            pa.decimal128(30, 2),
        ),
        "text": ['a "b"\n c', "é", None],
        "bytes": [b"text", b"\xff\x00", None],
        "uuid": pa.array([uuid.UUID(int=1).bytes, None, None], pa.uuid()),
        "day": [datetime.date(2024, 3, 5), None, None],
        "clock": pa.array([3_723_000_004_000, None, None], pa.time64("ns")),
        "at": pa.array([NS, None, -1], pa.timestamp("ns")),
        "after": [{"at": None, "list": [1, None]}, None, {"at": True, "list": []}],
        "map": pa.array([[(2, "b"), (1, "a")], [], None], pa.map_(pa.int32(), pa.string())),
    }
)

for codec in ["snappy", "gzip", "zstd", "lz4"]:
    pq.write_table(TYPES, HERE / f"{codec}.parquet", compression=codec, store_schema=False)
pq.write_table(
    TYPES,
    HERE / "int96.parquet",
    row_group_size=2,
    use_deprecated_int96_timestamps=True,
    store_schema=False,
)
pq.write_table(pa.table([[1], [1], [2]], ["id", "a", "a"]), HERE / "twice.parquet")
