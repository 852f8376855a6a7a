// Sequences for the settings of one AppDatabase. Their guards are in the PostgreSQL driver, which has no fake server.
import assert from "node:assert/strict";
import fc from "fast-check";
import { queryAs } from "../../drivers/postgres-query";
import { appDatabase, type DatabaseStack } from "./database-stack";

const optional = <const T>(...values: T[]) => fc.constantFrom<(T | undefined)[]>(undefined, ...values);

const declared = fc.record({
  deletionPolicy: fc.constantFrom("Delete", "Delete", "Delete", "Retain"),
  extensions: optional<string[]>([], ["pgcrypto"], ["tcn", "lo"]),
  connectionLimit: optional(10, 20),
  dropOnDelete: optional(true, false),
  parameters: fc.record({
    extensions: optional("unaccent"),
    connectionLimit: optional("30"),
    onDelete: optional("drop"),
  }),
});

const step = fc.record({
  args: declared,
  fault: optional(undefined, "missing-extension", "other-name", "outage", "lost-reply"),
  next: fc.constantFrom("retry", "revert", "edit", "import", "remove", "destroy", "takeover"),
});

export const databaseSequences = fc.record({
  first: declared,
  steps: fc.array(step, { minLength: 4, maxLength: 4 }),
});

type Sequence = typeof databaseSequences extends fc.Arbitrary<infer T> ? T : never;
type Args = Sequence["first"];

function dropsTables({ deletionPolicy, dropOnDelete, parameters }: Args): boolean {
  return deletionPolicy === "Delete" && (dropOnDelete ?? parameters.onDelete === "drop");
}

/**
 * After each complete update, the application has its data and the declared settings, and has lost no extension. A
 * deletion drops the tables if, and only if, both the state and the last update allow it. After a takeover, only the
 * new owner's program decides.
 */
export async function runDatabaseSequence(
  stack: DatabaseStack,
  databaseName: string,
  { first, steps }: Sequence,
): Promise<void> {
  const program = (args: object) => [appDatabase({ databaseName, protectData: false, ...args })];
  const quick = { skipPreview: true };
  await stack.succeed(program(first), quick);
  await stack.fill();
  const importFirst = stack.backUp();
  let applied = first;
  /** The programs that may be in force. A failed update adds one. */
  let inForce = [first];
  let installed: string[] = [];

  async function verify(args: Args): Promise<void> {
    const { limit, extensions } = await stack.settings();
    assert.equal(limit, args.connectionLimit ?? Number(args.parameters.connectionLimit ?? -1));
    for (const name of [installed, args.extensions ?? args.parameters.extensions ?? []].flat())
      assert.ok(extensions.includes(name), `${name} is not installed`);
    [applied, inForce, installed] = [args, [args], extensions];
  }

  async function remove(command: "up" | "destroy", stateAllows = true): Promise<boolean> {
    const { output } = await stack.run([], { ...quick, command });
    const isDropped = !(await stack.exists(databaseName));
    const possible = inForce.map((args) => stateAllows && dropsTables(args));
    assert.ok(possible.includes(isDropped), `The tables were ${isDropped ? "dropped" : "kept"}. ${output}`);
    return isDropped;
  }

  /** The first attempt loses a reply. The former owner may have left any settings. */
  async function takeOver(args: Args): Promise<void> {
    const next = await stack.sibling();
    const { owner } = await stack.recordOf(databaseName);
    const taking = { existingDeploymentId: databaseName, takeOwnershipFrom: owner, protectData: false };
    const taken = [appDatabase({ ...args, ...taking }, "taken")];
    await next.run(taken, { ...quick, outage: { at: 1, losesReply: true } });
    await next.succeed(taken, quick);
    await stack.succeed([], { ...quick, command: "destroy" });
    assert.equal((await queryAs(await next.secret("taken"), "TABLE items")).length, 1);
    const { output } = await next.run([], { ...quick, command: "destroy" });
    assert.equal(await stack.exists(databaseName), !dropsTables(args), output);
  }

  await verify(first);
  for (const { args, fault, next } of steps) {
    const previous = applied;
    const edited = program({
      ...args,
      ...(fault === "missing-extension" && { extensions: ["missing"] }),
      ...(fault === "other-name" && { databaseName: "other" }),
    });
    const losesReply = fault === "lost-reply";
    const outage = (losesReply || fault === "outage") && { outage: { at: 1, losesReply } };
    const { status, output } = await stack.run(edited, { ...quick, ...outage });
    if (!outage) assert.equal(status, fault === undefined ? "succeeded" : "failed", output);
    if (status === "succeeded") await verify(args);
    // The failure may have come between the policy and the settings.
    else inForce.push(args, ...inForce.map((old) => ({ ...old, deletionPolicy: args.deletionPolicy })));

    if (next === "edit") continue;
    if (next === "destroy") break;
    if (next === "takeover") return takeOver(steps.at(-1)?.args ?? args);
    if (next === "import") {
      await importFirst();
      await remove("destroy", dropsTables(first));
      return;
    }
    if (next === "remove" && (await remove("up"))) return;
    const wanted = next === "revert" ? previous : args;
    await stack.succeed(program(wanted), quick);
    await verify(wanted);
  }
  await remove("destroy");
}
