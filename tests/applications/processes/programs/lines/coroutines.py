"""The API of threads.py with asyncio. Threads of a pool make its calls, so none has its frames."""

import asyncio
import json
import os
from urllib.request import urlopen

orders = os.open("orders.jsonl", os.O_WRONLY | os.O_APPEND | os.O_CREAT)


async def place(reader, writer):
    if await reader.read(1):
        order = json.loads(b"{" + (await reader.readuntil(b"}")).partition(b"{")[2])
        line = json.dumps({"id": order["id"]}).encode() + b"\n"
        await asyncio.to_thread(urlopen, "http://bank/charges", line)  # the charge
        await asyncio.to_thread(os.write, orders, line)  # the write
        writer.write(b"HTTP/1.0 204 -\r\n\r\n")
    writer.close()


async def main():
    await asyncio.start_server(place, "0.0.0.0", 8000)
    while True:
        await asyncio.sleep(0.1)


asyncio.run(main())
