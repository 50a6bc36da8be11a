// The API of threads.py with callbacks. Nothing waits for the charge, so it can have no line.
const fs = require("node:fs");
const http = require("node:http");

const orders = fs.openSync("orders.jsonl", "a");

function place(body, response) {
  const line = `${JSON.stringify({ id: JSON.parse(body).id })}\n`;
  const store = (reply) => {
    reply.resume();
    fs.writeSync(orders, line); // the write
    response.writeHead(204).end();
  };
  http.request("http://bank/charges", { method: "POST" }, store).end(line);
}

http
  .createServer((request, response) => request.on("data", (body) => place(body, response)))
  .listen(8000);
