// Reports one cause once. A store that is down or a missing Role affects many accesses in the same way.
import type { AccessStatus, Unchecked } from "./report";
import { listed } from "./text";

type NameOf = (access: AccessStatus) => string;

interface Cause {
  /** As the first affected access has reported it. */
  readonly first: Unchecked;
  readonly words: readonly string[];
  readonly ownWords: ReadonlySet<string>;
  readonly accesses: Set<AccessStatus>;
  readonly checks: Set<string>;
}

/** One line for each message, with the accesses that have it. */
export function messageLines(
  accesses: readonly AccessStatus[],
  messagesOf: (access: AccessStatus) => readonly string[],
  nameOf: NameOf,
  maxNames: number,
): string[] {
  const messages = new Map<string, Set<string>>();
  for (const access of accesses) {
    for (const message of messagesOf(access)) messages.getOrInsert(message, new Set()).add(nameOf(access));
  }
  return [...messages].map(([message, names]) => `${listed([...names], maxNames)}: ${message}`);
}

/** One line for each cause. Two reasons have the same cause if they differ only in the names of their own objects. */
export function uncheckedLines(accesses: readonly AccessStatus[], nameOf?: NameOf): string[] {
  const causes: Cause[] = [];
  for (const access of accesses) {
    const ownWords = ownWordsOf(access);
    for (const unchecked of access.unchecked) {
      const words = wordsOf(unchecked.reason);
      const isSame = (other: Cause) =>
        other.first.failed === unchecked.failed &&
        other.words.length === words.length &&
        words.every(
          (word, at) =>
            word === other.words[at] || (ownWords.has(word) && other.ownWords.has(other.words[at] ?? "")),
        );
      let cause = causes.find(isSame);
      if (cause === undefined) {
        cause = { first: unchecked, words, ownWords, accesses: new Set(), checks: new Set() };
        causes.push(cause);
      }
      cause.accesses.add(access);
      cause.checks.add(unchecked.check);
    }
  }
  return causes.map(({ first: { failed, reason }, accesses: affected, checks }) => {
    const subject = nameOf ? `${listed([...affected].map(nameOf), 3)}: ` : "";
    return `${subject}${failed ? "Failed to check" : "Cannot check"} ${[...checks].join(", ")}: ${reason.replace(/\.?$/, ".")}`;
  });
}

function ownWordsOf({ name, secret, rights, keys }: AccessStatus): Set<string> {
  const buckets = [rights, ...rights.additionalBuckets].map(({ bucket }) => bucket);
  return new Set(wordsOf([name, secret, ...buckets, ...keys.map(({ account }) => account)].join(" ")));
}

function wordsOf(text: string): string[] {
  return text.match(/[\w-]+(?:\.[\w-]+)*/g) ?? [];
}
