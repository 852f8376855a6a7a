import type { ProgramChoice, Subject } from "./subject";

/**
 * The precondition or postcondition of a command. All commands that lead to `standing` have the same result.
 * A different result needs its own condition.
 */
export type Condition = "empty" | "standing" | "rotated" | "shared" | "left";

/** A command of the CLI that is killed and run again. */
export interface Command {
  readonly name: string;
  /** The accepted preconditions. An empty stack is brought to the first. */
  readonly from: readonly [Condition, ...Condition[]];
  readonly to: Condition;
  readonly args: readonly string[];
  /** An optional edit to the program. */
  readonly change?: (choice: ProgramChoice) => ProgramChoice;
  /** Whether read requests are also kill points. @default false */
  readonly reads?: boolean;
}

export const upArgs = ["up", "--yes", "--skip-preview"];

export const destroyArgs = ["destroy", "--yes", "--skip-preview"];

/** The commands that are killed for every subject, in a valid execution order. */
export const commonCommands: readonly Command[] = [
  { name: "up", from: ["empty"], to: "standing", args: upArgs },
  // This command writes nothing, so its kill points are reads.
  {
    name: "refresh",
    from: ["standing"],
    to: "standing",
    args: ["refresh", "--yes", "--skip-preview"],
    reads: true,
  },
  {
    name: "replace-bucket",
    from: ["standing"],
    to: "standing",
    args: upArgs,
    change: (choice) => ({ ...choice, bucketClass: choice.bucketClass === "gold" ? "silver" : "gold" }),
  },
  {
    name: "replace-access",
    from: ["standing"],
    to: "standing",
    args: upArgs,
    change: (choice) => ({ ...choice, accessClass: choice.accessClass === "keys" ? "spare" : "keys" }),
  },
];

/** @throws Error if there is none. */
export function commandNamed({ commands }: Pick<Subject, "commands">, name: string): Command {
  const command = commands.find((each) => each.name === name);
  if (command !== undefined) return command;
  throw new Error(
    `there is no command ${JSON.stringify(name)}: ${commands.map((each) => each.name).join(", ")}`,
  );
}

/**
 * The shortest command sequence from a condition to any of the targets.
 *
 * @returns An empty list if the condition is already a target.
 * @throws Error if no target is reachable.
 */
export function pathTo(
  { commands }: Pick<Subject, "commands">,
  start: Condition,
  ends: readonly Condition[],
): readonly Command[] {
  const paths = new Map<Condition, readonly Command[]>([[start, []]]);
  for (const [condition, path] of paths) {
    if (ends.includes(condition)) return path;
    for (const command of commands) {
      if (command.from.includes(condition) && !paths.has(command.to))
        paths.set(command.to, [...path, command]);
    }
  }
  throw new Error(`no command leads from ${start} to ${ends.join(" or ")}`);
}
