// Generates docs/troubleshooting.md from the comments on the error codes. Run by `npm run docs`.
import { readFileSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import ts from "typescript";

const root = path.join(__dirname, "..");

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

export function troubleshootingPage(): string {
  const blocks = [
    "# Troubleshooting",
    "<!-- Generated from provider/util/errors by `npm run docs`. Do not edit. -->",
    "Errors contain a stable code, such as `[DataProtected]`. Fix the cause and run the same command again. " +
      "Warnings are output of the stack, not Pulumi diagnostics. " +
      "`PULUMI_COSI_TRACE=1` logs every driver call with secrets masked. " +
      "After an interrupted update, see [recovery](recovery.md).",
    ...readCodeGroups().flatMap(({ title, codes }) => [
      `## ${title}`,
      ...codes.flatMap(({ code, text }) => [`### ${code}`, text]),
    ]),
  ];
  return `${blocks.join("\n\n")}\n`;
}

if (require.main === module) writeFileSync(path.join(root, "docs/troubleshooting.md"), troubleshootingPage());
