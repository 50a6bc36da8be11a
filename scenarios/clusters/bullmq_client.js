// The producer, and aftermath's client protocol in JavaScript: one JSON request a line, and one
// response to each. `final` returns each order once for every time that it was charged.

const { createInterface } = require("node:readline");
const { Queue } = require("bullmq");
const Redis = require("ioredis");

const queue = new Queue("orders", { connection: { host: "broker1" } });
const database = new Redis({ host: "broker1", db: 1 });

const functions = {
  async add(order) {
    await queue.add("order", { order });
    return {};
  },
  async final() {
    // Pending jobs are counted first: one that finishes in between is then seen twice, not never.
    // Failed jobs are not pending, because BullMQ does not run them again by itself.
    const pending = await queue.getJobCountByTypes("waiting", "active", "delayed", "prioritized");
    return { value: (await database.hvals("charges")).map(Number), pending };
  },
};

async function serve() {
  console.log(JSON.stringify({ protocol: 1 }));
  for await (const line of createInterface({ input: process.stdin })) {
    const { id, f, value } = JSON.parse(line);
    // After an error the job may be in Redis all the same, so the outcome is unknown, not "fail".
    const response = await functions[f](value).then(
      (result) => ({ type: "ok", ...result }),
      (error) => ({ type: "unknown", error: error.message }),
    );
    console.log(JSON.stringify({ id, ...response }));
  }
  process.exit(0);
}

serve();
