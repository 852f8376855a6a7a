/** Regenerates provider/plugin/schema.json. `npm run generate:schema` also formats it. */
import * as fs from "node:fs";
import * as path from "node:path";
import { schemaOfClasses } from "./schema";

const file = path.join(__dirname, "..", "..", "provider", "plugin", "schema.json");
fs.writeFileSync(file, JSON.stringify(schemaOfClasses()));
