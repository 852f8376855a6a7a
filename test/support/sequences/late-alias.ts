// An alias that is added only after the update without it has created the new resource.
import { bucketIn, type BucketSpec, type Program, type Slot } from "./model/program";
import { isFullUpdate, type Run } from "./model/world";
import type { Invocation, StateResource } from "./executors/executor";
import type { Session } from "./session";

const adoption = /Pulumi ignores it.* set existingBucketId: "([^"]+)"/;

/** Changes a resource. An AppBucket and its main access are one. */
function editBucket(
  session: Session,
  slot: Slot,
  changes: (bucket: BucketSpec, program: Program) => Partial<BucketSpec>,
): boolean {
  return session.edit((program) => {
    const bucket = bucketIn(program, slot);
    if (bucket === undefined) return;
    const { isApp, accesses, name, aliases } = Object.assign(bucket, changes(bucket, program));
    if (isApp && accesses.main) Object.assign(accesses.main, { name, aliases });
  });
}

/** Renames a resource in an update that fails, adds the alias, and adopts the bucket, as the error advises. */
export async function addLateAlias(
  session: Session,
  preferred: Slot,
  by: "name" | "parent",
  stepFault: NonNullable<Invocation["stepFault"]>,
): Promise<boolean> {
  // A bucket with a given name needs no alias.
  const generated = session.program.buckets.filter(({ bucket, adopts }) => bucket === undefined && !adopts);
  const renamed = generated.find(({ slot }) => slot === preferred) ?? generated[0];
  if (renamed === undefined) return false;
  const { slot, name: former } = renamed;
  if (!(await session.deploy())) return session.hasRun;
  editBucket(session, slot, (_bucket, program) => {
    program.renames += 1;
    const isWrapped = by === "parent" && !former.startsWith("parent/");
    return {
      name: isWrapped ? `parent/${former}` : `${former.replace(/\d+$/, "")}${program.renames}`,
      aliases: [],
    };
  });
  await session.run({ command: "up", skipPreview: true, stepFault }, "edit");
  editBucket(session, slot, () => ({ aliases: [former] }));
  await session.run({ command: "up", skipPreview: true, isCareless: true }, "edit");
  const [, bucket] = adoption.exec(session.checker.runs.at(-1)?.result.output ?? "") ?? [];
  if (
    bucket !== undefined &&
    editBucket(session, slot, () => ({ bucket, adopts: true, parameter: undefined }))
  )
    await session.deploy();
  return true;
}

export const aliasInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"an update leaves a bucket despite its alias only if the configuration has that move"(run) {
    if (!isFullUpdate(run)) return;
    const idIn = (state: readonly StateResource[], name: string) =>
      state.find(({ urn }) => urn.endsWith(`:Bucket::${name}`))?.outputs["bucketId"];
    const { program, state } = run.stack;
    for (const { name, aliases, bucket, adopts } of program.buckets) {
      if (bucket !== undefined || adopts || idIn(state, name) === undefined) continue;
      for (const id of aliases.filter((alias) => alias !== name).map((alias) => idIn(state, alias))) {
        if (typeof id !== "string" || run.stateAfter.some(({ outputs }) => outputs["bucketId"] === id))
          continue;
        const isRetained = run.after.buckets.has(`${program.store}/${id}`);
        if (isRetained && !(id in (run.command.leaveData ?? {}))) yield `${name} did not get ${id}`;
      }
    }
  },
};
