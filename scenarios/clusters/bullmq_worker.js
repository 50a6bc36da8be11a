// An ordinary BullMQ worker. Replace `processOrder` with a processor of yours.

const { writeFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { Worker } = require("bullmq");
const Redis = require("ioredis");

const database = new Redis({ host: "broker1", db: 1 });

async function processOrder(job) {
  await sleep(1000); // work before the effect
  // The job's id is the same in every run of the job, so it can serve as an idempotency key.
  const key = process.env.IDEMPOTENT === "true" ? job.id : `${job.id}/${job.token}`;
  await database.hset("charges", key, job.data.order);
  await sleep(1000); // work after the effect
}

const worker = new Worker("orders", processOrder, {
  connection: { host: "broker1" },
  concurrency: 20,
  maxStalledCount: Number(process.env.MAX_STALLED_COUNT),
  lockDuration: Number(process.env.LOCK_DURATION_MS),
  stalledInterval: Number(process.env.STALLED_INTERVAL_MS),
});
worker.on("stalled", (id) => console.log(`job ${id} stalled`));
worker.on("failed", (job, error) => console.log(`job ${job?.id} failed: ${error.message}`));
worker.on("error", (error) => console.log(error.message));
worker.waitUntilReady().then(() => writeFileSync("/run/worker-ready", ""));

process.on("SIGTERM", async () => {
  await worker.close();
  process.exit(0);
});
