// The replacements that revoke a key before they grant the next one. The warning alone excuses nothing.
import { accessAt, bucketIn, logicalName, placesOf, type Place } from "./program";
import { mayBeReplaced } from "./replacements";
import { programsOf, type Run } from "./world";

/** The logical names in the run's warnings of a gap. */
export function announcedGaps({ result }: Run): string[] {
  return [...result.output.matchAll(/access (\S+): \[AccessInterrupted\]/g)].map(([, name = ""]) => name);
}

/** The names of an access in any program, if the run announces a gap for it and the manual allows one. */
export function namesWithGap(run: Run, place: Place): string[] {
  const names = programsOf(run)
    .flatMap((program) => accessAt(program, place) ?? [])
    .flatMap(({ name, aliases }) => [name, ...aliases])
    .flatMap((name) => [name, logicalName(name)]);
  return announcedGaps(run).some((name) => names.includes(name)) && mayHaveGap(run, place) ? names : [];
}

export function allNamesWithGap(run: Run): string[] {
  return programsOf(run)
    .flatMap(placesOf)
    .flatMap(([place]) => namesWithGap(run, place));
}

/** The access of a claim has a fixed name. Any other is deleted first only along with one of its buckets. */
function mayHaveGap(run: Run, place: Place): boolean {
  if (typeof place === "string") return false;
  return programsOf(run).some((program) =>
    [place.slot, accessAt(program, place)?.alsoReads]
      .flatMap((slot) => bucketIn(program, slot) ?? [])
      .some((bucket) => bucket.isClaim === true || mayBeReplaced(run, bucket)),
  );
}
