import type { DriverReference } from "../driver/reference";
import { digest } from "../util/digest";

/** The old inputs of a bucket. */
interface Entry {
  readonly driver: DriverReference;
}

/**
 * Entries of the state that may be replaced in this run, and those that `diff` has judged.
 *
 * The engine replaces a resource without asking `diff` where the option replacementTrigger says so, and where a plugin's resource
 * has replaceOnChanges it makes a replacement of what `diff` called an update. In either case it asks `check` twice: first with
 * what the state has, then without. Under `--replace`, after `pulumi state taint`, and for what goes with another one by the
 * option replaceWith, it asks once, without the state, and nobody can tell it from a resource that is new.
 */
export class BucketReplacements {
  readonly #entries = new Map<string, { readonly kept: string; readonly entry: Entry }>();
  readonly #judged = new Set<string>();

  /**
   * @param resource What the program calls it.
   * @param kept What the state calls it, which `diff` knows it by.
   */
  record(resource: string, kept: string, entry: Entry): void {
    this.#entries.set(resource, { kept, entry });
  }

  /** Notes that `diff` has let a replacement pass. It may be asked before `check` is, for what goes with another one. */
  approve(kept: string): void {
    this.#judged.add(kept);
  }

  /** What the state has of a resource that is made anew, if nobody has judged that; else `undefined`. */
  unapproved(resource: string): Entry | undefined {
    const found = this.#entries.get(resource);
    return found === undefined || this.#judged.has(found.kept) ? undefined : found.entry;
  }
}

/**
 * Names that the resources of this run would send to a driver if they were made anew. A name that is in the state stays, and
 * before a replacement the engine asks `diff` before it asks `check` without the state: what the first `check` knew of the
 * program is noted here.
 */
export class ReplacementNames {
  readonly #names = new Map<string, string>();

  /** @param inputs What `check` has made of the program's, which is what `diff` is asked with. */
  set(inputs: object, name: string): void {
    this.#names.set(digest(inputs), name);
  }

  /** The name of a resource that the program of this run has with these inputs; else `undefined`. */
  get(inputs: object): string | undefined {
    return this.#names.get(digest(inputs));
  }
}

/** The account that is to serve an access from this run on. */
interface Successor {
  readonly name: string;
  /** What proves its login; `undefined` until it is granted and told. */
  readonly login?: readonly string[];
}

/**
 * What this run knows of the account that serves an access, for the end of those before it. The engine deletes a replaced
 * entry also where what takes its place has failed, if `--continue-on-error` is given, and then asks for nothing but that.
 *
 * A line stands for the accounts of one access, one after the other.
 */
export class AccountReplacements {
  readonly #successors = new Map<string, Successor>();
  readonly #endedFirst = new Set<string>();

  /** Notes that an account is to be granted, or brought to its end otherwise, and is not yet. */
  expect(line: string, name: string): void {
    this.#successors.set(line, { name });
  }

  /** Notes that an account is granted, and its objects tell of it. @param login What proves its login. */
  activate(line: string, name: string, login: readonly string[]): void {
    this.#successors.set(line, { name, login });
  }

  /** Notes that an account ends before another one is granted in its place. */
  revokeFirst(line: string, name: string): void {
    this.#endedFirst.add(keyOf(line, name));
  }

  /** True if an account ends before another one is granted in its place. */
  isRevokedFirst(line: string, name: string): boolean {
    return this.#endedFirst.has(keyOf(line, name));
  }

  /** Name of the account that is to take the place of this one, and has not yet; else `undefined`. */
  pendingReplacement(line: string, name: string): string | undefined {
    const successor = this.#otherThan(line, name);
    return successor?.login === undefined ? successor?.name : undefined;
  }

  /** What proves the login of the account that has taken the place of this one; `undefined` if the run knows of none. */
  replacementLogin(line: string, name: string): readonly string[] | undefined {
    return this.#otherThan(line, name)?.login;
  }

  #otherThan(line: string, name: string): Successor | undefined {
    const successor = this.#successors.get(line);
    return successor?.name === name ? undefined : successor;
  }
}

function keyOf(line: string, name: string): string {
  return JSON.stringify([line, name]);
}
