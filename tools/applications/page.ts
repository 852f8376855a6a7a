import { readFileSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import { inspect } from "node:util";
import { tools } from "../toolchain/tools";
import type { Application, Client, Inputs } from "./application";
import { applications } from "./table";

const introduction = `# Applications

<!-- Generated from tools/applications/table.ts by \`npm run generate:applications\`. -->

Each client below writes and reads with the Secret of an [AppBucket](app-bucket.md) and the settings shown here. Load the Secret with \`envFrom\`. Where an example uses \`$SECRET_DIR\`, also mount the Secret there. For CloudNativePG, Loki, Thanos, Velero and Harbor, see the [recipes](../examples/charts/README.md).

The last two columns list the inputs that a [narrow key](least-privilege.md#narrow-keys) also needs. Every client can read with \`accessMode: "ro"\`.`;

const program = `A client needs no further inputs unless its section has a declaration. Those continue this program:

\`\`\`ts
import * as cosi from "pulumi-cosi";

const driver = new cosi.Driver("store", { s3: { endpoint: "https://s3.example.com", credentialsFromEnv: "STORE" } });
const namespace = "shop"; // It must exist.
\`\`\``;

const limits = `## What is tested

\`npm run test:full\` runs these examples on SeaweedFS 4.53, with a whole-bucket, \`ro\`, \`prefix\` and no-delete key. The endpoint is plain HTTP with a host name, and a proxy fails the test if a client asks it for another host. pyarrow ignores proxies, so that check does not cover it. HTTPS, roles and large objects are not covered.

A key that cannot delete also cannot prune, compact or expire data. Run those jobs with an \`AppBucketAccess\` of their own.`;

/** The text of docs/applications.md. */
export function applicationsPage(): string {
  const overview = [
    "| Client | Tested version | Needs | With `prefix` | With `allowDelete: false` |",
    "|---|---|---|---|---|",
    ...applications.map(row),
  ];
  return `${[introduction, overview.join("\n"), program, ...applications.flatMap(section), limits].join("\n\n")}\n`;
}

function row({ title, client, needs = "only the Secret", withPrefix, withoutDelete }: Application): string {
  const link = `[${title}](#${title.toLowerCase().replaceAll(" ", "-")})`;
  const narrow = [withPrefix, withoutDelete].map((inputs) =>
    inputs ? `\`${properties(inputs).join(", ")}\`` : "–",
  );
  return `| ${[link, versionOf(client), needs, ...narrow].join(" | ")} |`;
}

function section({ name, title, inputs = {}, language, setup, write, read, note }: Application): string[] {
  const args = ["namespace", "driver", ...properties(inputs)];
  const inline = `{ ${args.join(", ")} }`;
  const literal = inline.length < 80 ? inline : `{\n${args.map((each) => `  ${each},\n`).join("")}}`;
  const declaration = `\`\`\`ts\nnew cosi.AppBucket("${name}", ${literal});\n\`\`\``;
  const script = [setup, `# Write\n${write}\n# Read\n${read}`].filter((part) => part !== undefined);
  return [
    `## ${title}`,
    ...(Object.keys(inputs).length === 0 ? [] : [declaration]),
    `\`\`\`${language}\n${script.join("\n")}\n\`\`\``,
    ...(note === undefined ? [] : [note]),
  ];
}

function properties(inputs: Inputs): string[] {
  return Object.entries(inputs).map(
    ([key, value]) =>
      `${key}: ${inspect(value, { breakLength: Infinity })
        .replaceAll("'", '"')
        .replace(/^\[ (.*) \]$/, "[$1]")}`,
  );
}

function versionOf(client: Client): string {
  if ("tool" in client) return tools[client.tool].version;
  const file = path.join(__dirname, "..", client.environment, "requirements.txt");
  const [, version] = new RegExp(`^${client.package}==(.+)$`, "m").exec(readFileSync(file, "utf8")) ?? [];
  if (version === undefined) throw new Error(`${file} does not pin ${client.package}.`);
  return version;
}

if (require.main === module)
  writeFileSync(path.join(__dirname, "..", "..", "docs", "applications.md"), applicationsPage());
