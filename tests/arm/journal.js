// As tests/images/journal.go: appends the body of each request to the file $JOURNAL.
const { appendFile } = require("node:fs/promises");
const { createServer } = require("node:http");
const { text } = require("node:stream/consumers");

createServer(async (request, response) => {
  await appendFile(process.env.JOURNAL, `${await text(request)}\n`);
  response.end();
}).listen(8000);
