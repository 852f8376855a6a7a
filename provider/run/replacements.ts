import type { DriverReference } from "../driver/reference";
import { digest } from "../util/values";

/** The old inputs of a bucket. */
interface Entry {
  readonly driver: DriverReference;
}

/**
 * Detects replacements that bypass the data protection in `diff`.
 *
 * The engine forces one for `replacementTrigger`, and for `replaceOnChanges` on plugin resources. It then calls
 * `check` twice: with and without the old inputs. For `--replace`, `pulumi state taint` and `replaceWith` it
 * calls `check` only without them, which cannot be distinguished from a create.
 */
export class BucketReplacements {
  readonly #entries = new Map<string, { readonly stateName: string; readonly entry: Entry }>();
  readonly #approved = new Set<string>();

  /** Records the old inputs under the resource's program name and state name. */
  record(resource: string, stateName: string, entry: Entry): void {
    this.#entries.set(resource, { stateName, entry });
  }

  /** Records that `diff` allowed the replacement. For a dependent resource, this can precede `check`. */
  approve(stateName: string): void {
    this.#approved.add(stateName);
  }

  /** Returns the old inputs if `diff` has not approved the replacement. */
  unapproved(resource: string): Entry | undefined {
    const found = this.#entries.get(resource);
    return found === undefined || this.#approved.has(found.stateName) ? undefined : found.entry;
  }
}

/**
 * The backend name that each resource would get if it were replaced. `check` preserves the recorded name in the
 * inputs, so `diff` looks up the new one here.
 */
export class ReplacementNames {
  readonly #names = new Map<string, string>();

  /** @param inputs The result of `check`, which `diff` receives. */
  set(inputs: object, name: string): void {
    this.#names.set(digest(inputs), name);
  }

  /** Returns `undefined` if the program has no resource with these inputs. */
  get(inputs: object): string | undefined {
    return this.#names.get(digest(inputs));
  }
}

/** The new account of an access. */
interface NewAccount {
  readonly name: string;
  /** Identifies its credentials. `undefined` until the grant is complete. */
  readonly login?: readonly string[];
}

/**
 * Tracks the new account of each access, so that the old one is not revoked too early. With
 * `--continue-on-error`, the engine deletes a replaced resource even if its replacement failed.
 *
 * `lineage` identifies the successive accounts of one access.
 */
export class AccountReplacements {
  readonly #accounts = new Map<string, NewAccount>();
  readonly #revokedFirst = new Set<string>();
  /**
   * Checks that must pass before anything of a replaced access is deleted, by the UID of its object. `diff` registers
   * them, because it cannot make calls itself. A `destroy` has none.
   */
  readonly preconditions = new Map<string, () => Promise<void>>();
  /** The program's current controller check by `<apiVersion>/<namespace>`. `null` means `allowController`. */
  readonly controllerChecks = new Map<string, string | null>();
  /** Lineages with an additional bucket that is replaced in this run. */
  readonly staleBucketLists = new Set<string>();

  /** Records that an account's grant has yet to complete. */
  expect(lineage: string, name: string): void {
    this.#accounts.set(lineage, { name });
  }

  /** Records that an account is granted and its objects are updated. */
  activate(lineage: string, name: string, login: readonly string[]): void {
    this.#accounts.set(lineage, { name, login });
  }

  /** Records that an account is revoked before its replacement is granted. */
  revokeFirst(lineage: string, name: string): void {
    this.#revokedFirst.add(keyOf(lineage, name));
  }

  isRevokedFirst(lineage: string, name: string): boolean {
    return this.#revokedFirst.has(keyOf(lineage, name));
  }

  /** The name of the account that will replace this one, if it is not active yet. */
  pendingReplacement(lineage: string, name: string): string | undefined {
    const account = this.#otherThan(lineage, name);
    return account?.login === undefined ? account?.name : undefined;
  }

  /** The login of the active account that replaced this one. */
  replacementLogin(lineage: string, name: string): readonly string[] | undefined {
    return this.#otherThan(lineage, name)?.login;
  }

  #otherThan(lineage: string, name: string): NewAccount | undefined {
    const account = this.#accounts.get(lineage);
    return account?.name === name ? undefined : account;
  }
}

function keyOf(lineage: string, name: string): string {
  return JSON.stringify([lineage, name]);
}
