// Like tools/load/application.ts, for a database: it logs in twice a second with the Secret's variables, and reports each query.
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "pg";
import type { Request } from "../../../../tools/load/traffic";

const { env } = process;
const traffic = connect(Number(env["TRAFFIC_PORT"]), env["TRAFFIC_HOST"]);

/** Each query has its own connection, because an open one could outlive its login. */
async function query(): Promise<string | undefined> {
  const client = new Client();
  try {
    await client.connect();
    await client.query("SELECT 1");
    return undefined;
  } catch (error) {
    return String(error);
  } finally {
    await client.end();
  }
}

async function main(): Promise<void> {
  let exitAt = Infinity;
  process.once("SIGTERM", () => (exitAt = Date.now() + 1000 * Number(env["SHUTDOWN_SECONDS"] ?? 0)));
  const readiness = createServer((probe) => probe.destroy());
  while (Date.now() < exitAt) {
    const report: Request = {
      namespace: env["POD_NAMESPACE"] ?? "",
      workload: env["WORKLOAD"] ?? "",
      pod: env["POD_NAME"] ?? "",
      bucket: env["PGDATABASE"] ?? "",
      key: env["PGUSER"],
      error: await query(),
    };
    traffic.write(`${JSON.stringify(report)}\n`);
    if (report.error === undefined && !readiness.listening) readiness.listen(8080);
    await sleep(500);
  }
  traffic.end(() => process.exit());
}

void main();
