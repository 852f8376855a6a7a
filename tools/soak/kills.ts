import { KillHarness, type Outcome } from "../../test/support/recovery/kills/harness";
import { parsePoint } from "../../test/support/recovery/kills/point";
import type { Subject } from "../../test/support/recovery/kills/subject";
import { subjectNamed } from "../../test/support/recovery/kills/subjects";
import { onShutdown } from "../setup/shutdown.mjs";
import type { SoakOptions } from "./options";
import { allPoints, pickPoints } from "./random-points";
import type { SoakReport } from "./report";

/**
 * For each API model, kills CLI commands or their child processes at random points, reruns them and compares the
 * result with an uninterrupted run.
 *
 * @throws Error if a server cannot start or an uninterrupted run fails.
 */
export async function* soakKills({ models, only, points, ...rest }: SoakOptions): AsyncGenerator<SoakReport> {
  const chosen = only.length > 0 ? models.slice(0, 1) : models;
  for (const [index, name] of chosen.entries()) {
    const share = Math.floor((points + index) / chosen.length);
    yield await soakModel(subjectNamed(name), { ...rest, only, points: share });
  }
}

async function soakModel(
  subject: Subject,
  { seed, points, only, log }: Pick<SoakOptions, "seed" | "points" | "only" | "log">,
): Promise<SoakReport> {
  const given = only.map(parsePoint);
  const names = new Set(
    given.length > 0 ? given.map(({ command }) => command) : subject.commands.map(({ name }) => name),
  );
  const harness = await KillHarness.start(subject, [...names]);
  const unregister = onShutdown(() => harness.abandon());
  try {
    const texts = only.length > 0 ? [...only] : await randomPoints(harness, [...names], seed, points);
    const failures: string[] = [];
    let missed = 0;
    for (const [index, outcome] of harness.try(texts.map(parsePoint)).entries()) {
      const text = texts[index] ?? "";
      const ended = await outcome;
      if (ended.problem === undefined && ended.killedAt === undefined) missed += 1;
      if (ended.problem !== undefined) failures.push(failureText(subject, seed, text, ended));
      log(`${index + 1}/${texts.length} ${text} ${ended.problem === undefined ? "ok" : "FAILED"}`);
    }
    const title = `kills of ${[...names].join(", ")} over ${subject.name} (${missed} kill points not reached)`;
    return { title, tried: texts.length, failures };
  } finally {
    await harness.stop();
    unregister();
  }
}

async function randomPoints(
  harness: KillHarness,
  names: readonly string[],
  seed: number,
  count: number,
): Promise<string[]> {
  const all = await Promise.all(names.map(async (name) => allPoints(name, await harness.reference(name))));
  return pickPoints(all.flat(), seed, count);
}

function failureText(
  { name }: Subject,
  seed: number,
  text: string,
  { killedAt, problem = "" }: Outcome,
): string {
  const where =
    killedAt === undefined ? "the kill point was not reached" : `${killedAt.stage} ${killedAt.what}`;
  const again = `npm run soak -- --seed ${seed} --model ${name} --point "${text}"`;
  return [`${text}: ${where}`, `again: ${again}`, problem].join("\n");
}
