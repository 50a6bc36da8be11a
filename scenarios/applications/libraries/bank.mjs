// The effect of a job in the Node.js libraries.
import { once } from "node:events";
import { request } from "node:http";

// Calls the bank once, and waits for its reply.
export async function charge(n) {
  const call = request(`${process.env.BANK_URL}/charges`, { method: "POST" });
  call.end(JSON.stringify({ n }));
  const [response] = await once(call, "response");
  response.resume();
  if (response.statusCode >= 300) {
    throw new Error(`the bank has answered ${response.statusCode}`);
  }
}
