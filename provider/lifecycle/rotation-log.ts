import { attemptAll } from "../kubernetes/kubernetes-error";
import type { KubernetesObject } from "../kubernetes/object";
import { accountsChange, accountsOf, isRevokeSent, withAccount, type AccountRecord } from "./account-record";
import type { RequestedAccount } from "./model";
import type { TrackedObject } from "./tracked-object";

/** Writes the account records of an access as its rotations progress. */
export class RotationLog {
  constructor(private readonly object: TrackedObject) {}

  /** Records the pending grant and the account that it replaces. @returns True if the grant was already pending. */
  async begin({ name, adopted, replaced }: RequestedAccount): Promise<boolean> {
    let wasPending: boolean | undefined;
    let wasActive: boolean | undefined;
    await this.#update((records) => {
      const prior = records.find((record) => record.name === name);
      // Only the first read counts: a retry after a lost response sees this run's own write.
      wasPending ??= prior?.state === "granting";
      // An active account keeps its id, so that `cancel` can reactivate it. An adoption starts a new record instead,
      // because `activate` would drop the mark `adopted` from a record that has the id of another account.
      wasActive ??= prior?.state === "active" && prior.adopted !== true && adopted !== true;
      const base = wasActive ? records : records.filter((record) => record !== prior);
      const updated = withAccount(base, { name, state: "granting", ...adoptedField(adopted) });
      if (replaced === undefined || replaced.name === name) return updated;
      if (updated.some((record) => record.name === replaced.name && record.state === "revoked"))
        return updated;
      return withAccount(updated, {
        name: replaced.name,
        ...(replaced.accountId === null ? {} : { account: replaced.accountId }),
        state: "retiring",
        ...adoptedField(replaced.adopted),
      });
    });
    return wasPending === true;
  }

  /** Records a successful grant. If the driver returned the previous account again, none is replaced. */
  async activate(name: string, account: string, known?: KubernetesObject): Promise<void> {
    await this.#update((records) => {
      if (records.length === 0) return records;
      const distinct = records.filter((record) => record.account !== account || record.name === name);
      return withAccount(distinct, { name, account, state: "active" });
    }, known);
  }

  /**
   * Reverts {@link begin} after a grant that created nothing.
   *
   * @param current The account id that the object names, or `""`.
   * @returns The id of the account that is active again.
   */
  async cancel(name: string, current: string): Promise<string | undefined> {
    let reactivated: AccountRecord | undefined;
    await this.#update((records) => {
      const remaining = records.flatMap((record) => {
        if (record.name !== name || record.state !== "granting") return [record];
        return record.account === undefined ? [] : withAccount([record], { ...record, state: "active" });
      });
      // A retry after a lost response finds the account already active.
      const previous = reactivated?.name;
      reactivated = remaining.findLast(
        ({ account, state, ...record }) =>
          (state === "retiring" && account !== undefined && (current === "" || account === current)) ||
          (state === "active" && record.name === previous),
      );
      return reactivated === undefined
        ? remaining
        : withAccount(remaining, { ...reactivated, state: "active" });
    });
    return reactivated?.account;
  }

  /** Records an account that has the key of the active one. Like a waiting key, it is revoked when the access is deleted. */
  async keepUnused(name: string, account: string): Promise<void> {
    await this.#update((records) =>
      records.some((record) => record.account === account)
        ? records
        : withAccount(records, { name, account, state: "retiring" }),
    );
  }

  /** Records the pending revoke of a replaced account. @returns True if it was already recorded. */
  async beginRevoke(record: AccountRecord): Promise<boolean> {
    const wasSent = isRevokeSent(record);
    try {
      await this.setRevokeSent(record.name, true);
    } catch (error) {
      // The write may have succeeded, but no RPC follows.
      if (!wasSent) await attemptAll([() => this.setRevokeSent(record.name, false)]);
      throw error;
    }
    return wasSent;
  }

  async setRevokeSent(name: string, sent: boolean): Promise<void> {
    await this.#update((records) =>
      records.map((record) => {
        if (record.name !== name) return record;
        const updated: AccountRecord = { ...record, revokeSent: true };
        if (!sent) delete updated.revokeSent;
        return updated;
      }),
    );
  }

  finishRevoke(name: string): Promise<KubernetesObject | undefined> {
    return this.#update((records) =>
      records.some((record) => record.name === name)
        ? withAccount(records, { name, state: "revoked" })
        : records,
    );
  }

  #update(
    change: (records: AccountRecord[]) => AccountRecord[],
    known?: KubernetesObject,
  ): Promise<KubernetesObject | undefined> {
    return this.object.update((found) => {
      const before = accountsOf(found);
      const after = change(before);
      return JSON.stringify(before) === JSON.stringify(after) ? undefined : accountsChange(after);
    }, known);
  }
}

function adoptedField(adopted: boolean | undefined): Pick<AccountRecord, "adopted"> {
  return adopted === true ? { adopted } : {};
}
