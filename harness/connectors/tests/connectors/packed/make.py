"""Writes the files of this folder with gzip and pyarrow. Run it here: python3 make.py"""

import datetime
import decimal
import gzip

import pyarrow as pa
import pyarrow.parquet as pq

with open("members.jsonl.gz", "wb") as file:
    file.writelines(
        gzip.compress(lines, mtime=0)
        for lines in [b'{"n":1}\n{"n":2}\n', b"", b'{"n":3}\n']
    )
with gzip.GzipFile("orders.csv.gz", "wb", mtime=0) as packed:
    packed.write("\ufeffn;who\r\n1;Zoë\r\n".encode())
with gzip.GzipFile("nothing.gz", "wb", mtime=0):
    pass

orders = pa.table(
    {
        "n": [1, 2, 3],
        "who": ["Zoë", None, ""],
        "sum": [decimal.Decimal("1.50"), None, None],
        "at": [
            datetime.datetime(2027, 1, 1, 10, tzinfo=datetime.UTC),
            None,
            None,
        ],
        "to": [{"city": "Rome", "zip": None}, None, {"city": "Oslo", "zip": 7}],
        "items": [["tea", None], None, []],
    }
)
pq.write_table(
    orders,
    "orders.parquet",
    row_group_size=2,
    store_schema=False,
    write_statistics=False,
)
pq.write_table(orders.select(["n"]).slice(0, 0), "nothing.parquet", store_schema=False)
