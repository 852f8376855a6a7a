import fc from "fast-check";
import { limits } from "./model/program";
import { settingNamed, settings, type SettingName } from "./model/settings";
import type { StackName } from "./model/world";
import { operations, themes, type Operation, type OperationName, type Theme } from "./operations";
import type { Sequence, Step } from "./sequence";

/** What one sequence draws from. */
interface Mixture {
  readonly themes: readonly Theme[];
  /** Argument values to leave out, because they would make most runs fail. */
  readonly avoids: readonly (string | undefined)[];
}

const roundsPerSequence = 10;

/** Garage hashes its admin token in every request, which makes a sequence several times slower. */
const backendPairs = fc.constantFrom<Sequence["backends"]>(
  ...Array<Sequence["backends"]>(5).fill(["minio", "minio"]),
  ["minio", "garage"],
  ["garage", "minio"],
  ["garage", "garage"],
);

function step(
  mixture: Mixture,
  stack: StackName,
  operation: OperationName,
  fixed: Step["args"] = {},
): fc.Arbitrary<Step> {
  const choices = Object.entries(operations[operation].choices).map(
    ([name, values]) =>
      [name, fc.constantFrom(...values.filter((value) => !mixture.avoids.includes(value)))] as const,
  );
  return fc
    .record(Object.fromEntries(choices))
    .map((args) => ({ stack, operation, args: { ...args, ...fixed } }));
}

function anyStep(mixture: Mixture, stack: StackName, kind: Operation["kind"]): fc.Arbitrary<Step> {
  const weighted = (Object.keys(operations) as OperationName[])
    .filter((name) => operations[name].kind === kind)
    .map((name) => ({
      arbitrary: step(mixture, stack, name),
      weight: mixture.themes.reduce((sum, theme) => sum + (operations[name].weights[theme] ?? 0), 0),
    }));
  return fc.oneof(...weighted.filter(({ weight }) => weight > 0));
}

/** One step, or none. */
function maybe(percent: number, arbitrary: fc.Arbitrary<Step>): fc.Arbitrary<readonly Step[]> {
  return fc.oneof(
    { weight: percent, arbitrary: fc.tuple(arbitrary) },
    { weight: 100 - percent, arbitrary: fc.constant([]) },
  );
}

/** A stack's first deployment. The stacks meet in one store, unless the theme is to confuse their stores. */
function start(mixture: Mixture, stack: StackName): fc.Arbitrary<Step[]> {
  const store = stack === "production" && mixture.themes.join() === "stores" ? "second" : undefined;
  return fc
    .tuple(
      step(mixture, stack, "driver", mixture.themes.length > 1 ? {} : { store }),
      maybe(25, anyStep(mixture, stack, "admin")),
      step(mixture, stack, "add", { slot: "a" }),
      maybe(stack === "staging" ? 75 : 25, step(mixture, stack, "add", { slot: "b", bucket: undefined })),
      maybe(75, anyStep(mixture, stack, "edit")),
      step(mixture, stack, "up", { refresh: undefined, "skip-preview": "yes" }),
    )
    .map((parts) => parts.flat());
}

/** Perhaps a change at the store, then a few edits and a command. */
function round(mixture: Mixture, stack: StackName): fc.Arbitrary<Step[]> {
  const edits = fc.array(anyStep(mixture, stack, "edit"), { minLength: 1, maxLength: 3 });
  return fc
    .tuple(maybe(25, anyStep(mixture, stack, "admin")), edits, anyStep(mixture, stack, "command"))
    .map((parts) => parts.flat());
}

function stepsOf(mixture: Mixture): fc.Arbitrary<Step[]> {
  const anyRound = fc.oneof(
    { weight: 3, arbitrary: round(mixture, "staging") },
    { weight: mixture.themes.join() === "ownership" ? 3 : 1, arbitrary: round(mixture, "production") },
  );
  const rounds = fc.array(anyRound, { minLength: roundsPerSequence, maxLength: roundsPerSequence });
  return fc
    .tuple(start(mixture, "staging"), start(mixture, "production"), rounds)
    .map((parts) => parts.flat(2));
}

/** The sequence of a seed. Consecutive seeds cycle through the themes, followed by a mixture of all. */
export function generateSequence(seed: number): Sequence {
  const theme = themes[seed % (themes.length + 1)];
  const arbitrary = fc.tuple(backendPairs, fc.nat(3)).chain(([backends, die]) => {
    const unsupported = (Object.keys(settings) as SettingName[]).filter((name) =>
      backends.some((backend) => !settingNamed(name).backends.includes(backend)),
    );
    const avoids = [...unsupported, ...(backends.includes("garage") ? Object.keys(limits) : [])];
    const mixture = { themes: theme === undefined ? themes : [theme], avoids: die === 0 ? [] : avoids };
    return stepsOf(mixture).map((steps) => ({ backends, steps }));
  });
  const [sequence] = fc.sample(fc.noBias(arbitrary), { seed, numRuns: 1 });
  if (sequence === undefined) throw new Error(`fast-check generated nothing for seed ${seed}.`);
  return sequence;
}
