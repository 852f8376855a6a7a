import assert from "node:assert/strict";
import ts from "typescript";
import { breakingChanges, formatReport, parseReport, type Report } from "./report";
import { TypeWalker } from "./type-walker";

const released = `
interface Rotation { days?: number }
export interface Args { name?: string; policy: "Delete" | "Retain"; rotation?: Rotation }
export declare class Bucket {
  constructor(args: Args);
  id: string;
  phase: "Bound" | "Lost";
  region: string | null;
  private cache: string;
}`;

/** Description, replaced text, replacement and, for a breaking change, the message. */
const changes: readonly (readonly [string, string, string, string?])[] = [
  ["a new optional argument", "name?", "size?: { bytes: number }; name?"],
  ["a new optional parameter", "args: Args", "args: Args, force?: boolean"],
  ["a wider argument", '"Delete" | "Retain"', "string | { days: number }"],
  ["a new output", "id:", "url: string; id:"],
  ["a new value of an output", '"Lost"', '"Lost" | "Pending"'],
  ["an output that is no longer null", " | null", ""],
  ["a new export", "interface Rotation", "export interface Rotation"],
  ["a renamed private type", "Rotation", "Schedule"],
  ["a renamed private member", "cache", "memo"],
  ["a removed export", "export interface", "interface", "api.Args was removed"],
  ["a renamed optional argument", "days", "everyDays", "api.Bucket(0).rotation.days was removed"],
  ["a removed output", "id: string;", "", "api.Bucket.prototype.id was removed"],
  ["a new required argument", "name?", "size: number; name?", "api.Bucket(0).size is new and required"],
  [
    "a new required parameter",
    "args: Args",
    "args: Args, force: boolean",
    "api.Bucket(1) is new and required",
  ],
  [
    "an argument that becomes required",
    "name?",
    "name",
    "api.Bucket(0).name changed from string | undefined to string",
  ],
  [
    "a narrower argument",
    ' | "Retain"',
    "",
    'api.Bucket(0).policy changed from "Delete" | "Retain" to "Delete"',
  ],
  [
    "an output that becomes optional",
    "id:",
    "id?:",
    "api.Bucket.prototype.id changed from string to string | undefined",
  ],
];

describe("the comparison of API reports", () => {
  for (const [description, from, to, message] of changes) {
    it(`${message === undefined ? "accepts" : "rejects"} ${description}`, () => {
      assert.ok(released.includes(from));
      const before = parseReport(formatReport(describeSource(released, true)));
      const after = describeSource(released.replaceAll(from, to), false);
      assert.deepEqual(breakingChanges(before, after), message === undefined ? [] : [message]);
    });
  }

  it("rejects a removed flag, annotation or state key", () => {
    const before = parseReport(
      "has\tcli:review --json\tswitch\nhas\tname:pulumi-cosi/owner\nhas\tstate:bucket\tid | name",
    );
    assert.deepEqual(breakingChanges(before, parseReport("has\tstate:bucket\tid | label")), [
      "cli:review --json was removed",
      "name:pulumi-cosi/owner was removed",
      "state:bucket no longer has name",
    ]);
  });
});

function describeSource(source: string, compact: boolean): Report {
  const options = { strict: true, noLib: true, types: [] };
  const files = new Map([
    ["api.ts", source],
    ["globals.d.ts", "interface Array<T> { length: number; [index: number]: T }"],
  ]);
  const host = ts.createCompilerHost(options);
  host.readFile = (name) => files.get(name);
  const walker = new TypeWalker(ts.createProgram([...files.keys()], options, host), compact);
  walker.addModule("api", "api.ts");
  return walker.report;
}
