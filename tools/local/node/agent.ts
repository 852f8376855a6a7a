/** Runs inside the node. It serves the node's side of the relays, and exits with the process that started the node. */
import { readFileSync } from "node:fs";
import { connect } from "node:net";

import { startRelay, type Address } from "./relay";
import { serveServices } from "./services";

const relays = JSON.parse(readFileSync("relays.json", "utf8")) as [Address, Address][];
for (const [from, to] of relays) void startRelay(from, to);
serveServices();

// The kernel closes this connection even if that process is killed.
connect("parent.sock")
  .on("close", () => process.exit())
  .resume();
