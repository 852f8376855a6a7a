import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createRunFolder } from "../../../tools/local/run-folder";

const right = 'server: "https://right.invalid"';
const wrong = 'server: "https://wrong.invalid"';

const withCluster = (fields: string) => `current-context: mine
contexts: [{ name: mine, context: { cluster: mine } }]
clusters:
  - { name: right, cluster: &right { ${right} } }
  - { name: wrong, cluster: &wrong { ${wrong} } }
  - { name: mine, cluster: { ${fields} } }
`;
const utf16 = () => Buffer.from(`\uFEFF${withCluster(right).replaceAll("\n", "\r\n")}`, "utf16le");

const files = {
  "a final ---": `${withCluster(right)}---\n`,
  "a second document": `---\n${withCluster(right)}---\n${withCluster(wrong)}`,
  "a repeated key": `current-context: other\n${withCluster(`${wrong}, ${right}`)}`,
  "a merge key": withCluster("<<: *right"),
  "a merge key before the same key": withCluster(`<<: *wrong, ${right}`),
  "a merge key after the same key": withCluster(`${wrong}, <<: *right`),
  "a merge key with a list": withCluster("<<: [*right, *wrong]"),
  "an unused context with an empty name": withCluster(right).replace(
    "contexts: [",
    'contexts: [{ name: "" }, ',
  ),
  "an unused cluster without a name": `${withCluster(right)}  - { cluster: { ${wrong} } }\n`,
  "an empty item among its users": `${withCluster(right)}users:\n  -\n`,
  "a byte order mark": `\uFEFF${withCluster(right)}`,
  "UTF-16LE": utf16(),
  "UTF-16BE": utf16().swap16(),
};

/** Tests that a reader of kubeconfigs finds the right API server in each unusual file. */
export function readsEveryFormat(serverIn: (file: string) => Promise<string>): void {
  for (const [title, content] of Object.entries(files)) {
    it(`reads a file with ${title}`, async () => {
      const { path, remove } = await createRunFolder("kubeconfig");
      try {
        await writeFile(join(path, "config"), content);
        assert.equal(await serverIn(join(path, "config")), "https://right.invalid");
      } finally {
        await remove();
      }
    });
  }
}
