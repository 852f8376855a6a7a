/** Regenerates the argument-types.json files. `npm run generate:arguments` also formats them. */
import * as fs from "node:fs";
import * as path from "node:path";
import { describeArguments } from "./describe";

for (const [name, described] of describeArguments()) {
  fs.writeFileSync(path.join(__dirname, "..", "..", name), JSON.stringify(described));
}
