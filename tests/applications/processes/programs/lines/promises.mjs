// The API of threads.py with promises. Node sends the charge from its event loop.
import { openSync, writeSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";

const orders = openSync("orders.jsonl", "a");

async function charge(body) {
  const reply = await fetch("http://bank/charges", { method: "POST", body }); // the charge
  await reply.text();
}

createServer(async (request, response) => {
  const line = `${JSON.stringify({ id: (await json(request)).id })}\n`;
  await charge(line);
  writeSync(orders, line); // the write
  response.writeHead(204).end();
}).listen(8000);

for (;;) {
  await setTimeout(100);
}
