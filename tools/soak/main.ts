/**
 * Runs more cases than the tests have time for; see `arguments.ts`. The report shows how to reproduce each
 * failure. Exits with 1 if any case fails.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { errorText } from "../../provider/util/error-text";
import { subjects } from "../../test/support/recovery/kills/subjects";
import { soakArguments, usage, type SoakArguments } from "./arguments";
import { parts } from "./parts";
import { reportText, type SoakReport } from "./report";

async function main({ parts: chosen, report, ...options }: SoakArguments): Promise<number> {
  console.log(`soak with seed ${options.seed}`);
  const reports: SoakReport[] = [];
  for (const [name, soak] of Object.entries(parts)) {
    if (!chosen.includes(name)) continue;
    for await (const each of soak({ ...options, log: console.log })) {
      reports.push(each);
      // Save the results now, in case the next part crashes.
      fs.mkdirSync(path.dirname(report), { recursive: true });
      fs.writeFileSync(report, reportText(options.seed, reports));
    }
  }
  console.log(`\n${reportText(options.seed, reports)}\nwritten to ${report}`);
  return reports.every(({ failures }) => failures.length === 0) ? 0 : 1;
}

function given(): SoakArguments | undefined {
  try {
    const models = subjects.map(({ name }) => name);
    return soakArguments(process.argv.slice(2), Object.keys(parts), models);
  } catch (error) {
    console.error(`${errorText(error)}\n${usage}`);
    return undefined;
  }
}

const options = given();
void (async () => {
  try {
    process.exit(options === undefined ? 2 : await main(options));
  } catch (error) {
    console.error(errorText(error));
    process.exit(1);
  }
})();
