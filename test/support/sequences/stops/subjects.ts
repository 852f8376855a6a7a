// Finds the declarations that an error is about, as a user would from the names in it.
import {
  accessesOf,
  continues,
  logicalName,
  withReverseAliases,
  type AccessSpec,
  type BucketSpec,
} from "../model/program";
import type { Named, Program } from "../model/program";
import { declarationsFor, partsOf, type Address } from "../model/world";
import type { Follower } from "./follower";

/** The name in the model of a URN, or of its part below the stack. */
export function nameInUrn(urn: string): string {
  return `${urn.includes(":Parent$") ? "parent/" : ""}${urn.split("::").at(-1) ?? ""}`;
}

export function resourceNamed({ buckets }: Program, name: string): Named | undefined {
  return buckets.flatMap((bucket) => [bucket, ...accessesOf(bucket)]).find((each) => each.name === name);
}

/** The resource with this logical name, or one that has had it. Generated names keep the first one. */
function answersTo({ name, aliases }: Named, given: string): boolean {
  return [name, ...aliases].map(logicalName).includes(given.replace(/-[0-9a-f]{16}.*/, ""));
}

/** The first bucket that the error names. */
export function bucketNameIn(error: string): string {
  const pattern = /[bB]ucket(?:Name)? "?((?:[\w-]+-[0-9a-f]{12,16}|photos|logs|advised-\d+)\b)/;
  return pattern.exec(error)?.[1] ?? "";
}

/** The declarations of a bucket in the programs that have been applied, latest first. */
export function earlierDeclarations({ session: { model } }: Follower, name: string) {
  // An alias renames a resource in the state even if the update fails.
  const programs = model.inForce.map((program) =>
    withReverseAliases(program, [...model.inForce, model.program]),
  );
  return programs
    .toReversed()
    .flatMap((program) =>
      (["first", "second"] as const)
        .flatMap((store) => declarationsFor(`${store}/${name}`, [program], model.state))
        .map((bucket) => ({ bucket, program })),
    );
}

/** The declarations in the present program that the error can be about, the most likely first. */
export function subjectsOf(user: Follower, program = user.session.program): BucketSpec[] {
  const { error } = user.stop;
  const { state } = user.session.model;
  const [, urn] = /(urn:pulumi:[^\s']+)/.exec(error) ?? [];
  const [, claim] = /BucketClaim [\w-]+\/([\w-]+)/.exec(error) ?? [];
  const name = bucketNameIn(error);
  const earlier = earlierDeclarations(user, name).map(({ bucket }) => bucket);
  const found = [
    ...program.buckets.filter((bucket) => urn !== undefined && bucket.name === nameInUrn(urn)),
    ...program.buckets.filter((bucket) => claim !== undefined && answersTo(bucket, claim)),
    ...(["first", "second"] as const).flatMap((store) =>
      declarationsFor(`${store}/${name}`, [program], state),
    ),
    ...program.buckets.filter((bucket) => earlier.some((each) => continues(bucket, each))),
    ...program.buckets.filter((bucket) => answersTo(bucket, name)),
    // A claim that has no entry yet shows its generated name nowhere else.
    ...program.buckets.filter((bucket) => name.startsWith("bucket-") && bucket.isClaim && !bucket.bucket),
  ];
  return [...new Set(found)];
}

/** The first access that the error names. */
export function accessIn({ error }: Follower["stop"], { buckets }: Program): AccessSpec | undefined {
  const accesses = buckets.flatMap(accessesOf);
  const pattern = /(?:Access::|Access [\w-]+\/|Secret [\w-]+\/|[aA]ccess |AppBucket )([\w-]+)/g;
  return [...error.matchAll(pattern)]
    .flatMap(([, name = ""]) => accesses.find((each) => answersTo(each, name)) ?? [])
    .at(0);
}

/** The buckets that the error can mean, among those that the stack has created or has accepted as a replacement. */
export function ownBucketsIn({ session: { checker, model }, stop }: Follower): Address[] {
  const { program, inForce, state, accepted } = model;
  const own = [...checker.observation.buckets.keys()].filter(
    (address) =>
      partsOf(address)[1] === bucketNameIn(stop.error) &&
      (checker.creators.get(address) === model.name || accepted.has(address)),
  );
  const [, endpoint] = /Could not delete bucket \S+ at (http\S+)/.exec(stop.run.result.output) ?? [];
  const [named] = Object.entries(checker.stores).find(([, { server }]) => server.endpoint === endpoint) ?? [];
  if (/Could not delete bucket \S+ at the Driver's new endpoint/.test(stop.run.result.output))
    return own.filter((address) => partsOf(address)[0] === stop.run.stack.program.store);
  if (named !== undefined) return own.filter((address) => partsOf(address)[0] === named);
  if (own.length < 2) return own;
  // The output omits an address that may be secret. The user then goes by the program.
  const isKept = (address: Address) =>
    stop.run.command.command === "up" && declarationsFor(address, [program], state).length > 0;
  return own.filter((address) =>
    program.hasAllDrivers
      ? !isKept(address) && declarationsFor(address, inForce, state).some(({ policy }) => policy === "Delete")
      : partsOf(address)[0] === program.store,
  );
}
