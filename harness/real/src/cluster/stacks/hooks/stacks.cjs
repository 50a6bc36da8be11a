// On SIGURG, tells aftermath where each pending promise and file operation was made. A handler cannot
// run during a synchronous call, so those announce their stacks in advance.
"use strict";
const fs = require("fs");

// aftermath takes what is written to these descriptors, which are not open.
const DUMPS = 1000000;
const ANNOUNCEMENTS = 1000001;
const FRAMES_MAX = 60;

const { writeSync } = fs;
const pending = new Map();
let isAnnounced = false;

/** An object whose `stack` has the frames that have called `callee`. */
function capture(callee) {
  const limit = Error.stackTraceLimit;
  const holder = {};
  // An assignment would throw in a program that has frozen the built-in objects.
  Reflect.set(Error, "stackTraceLimit", FRAMES_MAX);
  Error.captureStackTrace(holder, callee);
  Reflect.set(Error, "stackTraceLimit", limit);
  return holder;
}

function describe({ stack, skipped = 0 }) {
  const frames = String(stack).split("\n").slice(1);
  const called = frames.filter((frame) => !frame.includes("node:internal/promise_hooks"));
  return ["Stack", ...called.slice(skipped), ""].join("\n");
}

function announceCalls(owner, name) {
  const original = owner[name];
  owner[name] = function announcing(...values) {
    if (isAnnounced) {
      return original.apply(this, values);
    }
    isAnnounced = true;
    writeSync(ANNOUNCEMENTS, describe(capture(announcing)));
    try {
      return original.apply(this, values);
    } finally {
      writeSync(ANNOUNCEMENTS, "\n");
      isAnnounced = false;
    }
  };
}

function notePromise(promise, parent) {
  // An async function makes its own promise in its first line, which waits for nothing.
  const holder = capture(notePromise);
  holder.skipped = parent ? 0 : 1;
  pending.set(promise, holder);
}

function noteResource(id, type) {
  if (type === "FSREQCALLBACK") {
    pending.set(id, capture(noteResource));
  }
}

const forget = (key) => pending.delete(key);
require("async_hooks").createHook({ init: noteResource, before: forget }).enable();
require("v8").promiseHooks?.createHook({ init: notePromise, before: forget, settled: forget });

for (const name of Object.keys(fs)) {
  if (/^(append|copy|f?(data)?sync|f?truncate|link|mkdir|openS|rename|rm|unlink|write)/.test(name)) {
    if (name.endsWith("Sync")) {
      announceCalls(fs, name);
    }
  }
}
announceCalls(require("http").ServerResponse.prototype, "end");

process.on("SIGURG", () => {
  writeSync(DUMPS, `${[...pending.values()].map(describe).join("")}End of stacks\n`);
});
