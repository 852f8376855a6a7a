// Generates the error codes of docs/troubleshooting.md from their comments. Run by `npm run docs`.
import { readFileSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import ts from "typescript";

const root = path.join(__dirname, "..");
const page = path.join(root, "docs/troubleshooting.md");
const marker = "<!-- The rest is generated from provider/util/errors by `npm run docs`. Do not edit it. -->";

export interface CodeGroup {
  readonly title: string;
  readonly codes: readonly { readonly code: string; readonly text: string }[];
}

/** Reads the code interfaces in the order of their declaration. */
export function readCodeGroups(): CodeGroup[] {
  const file = path.join(root, "provider/util/errors/codes.ts");
  const { statements } = ts.createSourceFile(file, readFileSync(file, "utf8"), ts.ScriptTarget.Latest, true);
  return statements.filter(ts.isInterfaceDeclaration).map((group) => ({
    title: commentOf(group),
    codes: group.members
      .map((member) => ({ code: member.name?.getText() ?? "", text: commentOf(member) }))
      .sort((one, other) => one.code.localeCompare(other.code, "en")),
  }));
}

function commentOf(node: ts.Node): string {
  const text = ts.getTextOfJSDocComment(ts.getJSDocCommentsAndTags(node)[0]?.comment);
  if (text === undefined) throw new Error(`Add a comment with cause and fix to ${node.getText()}`);
  return text.replace(/\s+/g, " ");
}

/** The page's text above the marker, followed by the current codes. */
export function troubleshootingPage(): string {
  const [symptoms = "", generated] = readFileSync(page, "utf8").split(marker);
  if (generated === undefined) throw new Error(`Restore this line in ${page}: ${marker}`);
  const blocks = [
    symptoms + marker,
    ...readCodeGroups().flatMap(({ title, codes }) => [
      `### ${title}`,
      ...codes.flatMap(({ code, text }) => [`#### ${code}`, text]),
    ]),
  ];
  return `${blocks.join("\n\n")}\n`;
}

if (require.main === module) writeFileSync(page, troubleshootingPage());
