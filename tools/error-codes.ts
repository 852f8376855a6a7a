// Generates docs/reference/error-codes.md from the comments of the codes.
// `npm run docs` runs it after TypeDoc, which empties that folder.
import { readFileSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import ts from "typescript";

const root = path.join(__dirname, "..");
const page = path.join(root, "docs/reference/error-codes.md");
const introduction = [
  "<!-- Generated from provider/util/errors by `npm run docs`. Do not edit it. -->",
  "# Error codes",
  "An error starts with a code, such as `[DataProtected]`. Fix its cause, and " +
    "[run the same command again](recovery.md#failed-and-interrupted-runs). " +
    "Warnings appear as output of the stack, and not as Pulumi diagnostics. " +
    "For help by symptom, see [troubleshooting](troubleshooting.md).",
];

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

/** The text of docs/reference/error-codes.md. */
export function errorCodesPage(): string {
  const groups = readCodeGroups().flatMap(({ title, codes }) => [
    `## ${title}`,
    ...codes.flatMap(({ code, text }) => [`### ${code}`, text]),
  ]);
  // The links in the comments and in the introduction are relative to docs/.
  return `${[...introduction, ...groups].join("\n\n")}\n`.replace(/\]\((?!#|https?:)/g, "](../");
}

if (require.main === module) writeFileSync(page, errorCodesPage());
